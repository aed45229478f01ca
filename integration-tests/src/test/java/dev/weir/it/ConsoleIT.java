// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;

import dev.weir.client.AdminResults;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/// Tests the console's pages in a real browser, against three nodes with a producer and two
/// consumer groups.
@Tag("console")
@ResourceLock("browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleIT {

    private static final List<String> PAGES =
            List.of(
                    "overview",
                    "topics",
                    "topic?name=orders",
                    "topic?name=orders&tab=records",
                    "topic?name=orders&tab=records&open=0%3A0&live=off&partition=0",
                    "groups",
                    "group?name=billing",
                    "nodes",
                    "reassignments",
                    "history",
                    "access");

    private static final List<String> STATES = List.of("accepted", "refused", "paid");

    private static final TreeMap<Integer, Integer> PORTS = new TreeMap<>();
    private static final List<Thread> CLIENT_THREADS = new ArrayList<>();

    /// The responses of the fake schema registry, by request path. It fails all other requests.
    private static final Map<String, String> SCHEMAS =
            Map.of(
                    "/schemas/ids/1/versions",
                    "[]",
                    "/schemas/ids/2/versions",
                    "[]",
                    "/schemas/ids/1",
                    """
                    {"schema": "{\\"type\\":\\"record\\",\\"name\\":\\"Order\\",\\"fields\\":[\
                    {\\"name\\":\\"customer\\",\\"type\\":\\"string\\"},\
                    {\\"name\\":\\"total\\",\\"type\\":\\"long\\"}]}"}
                    """,
                    "/schemas/ids/2",
                    """
                    {"schemaType": "PROTOBUF",
                     "schema": "syntax = \\"proto3\\"; \
                    message Order { string customer = 1; sint64 total = 2; }"}
                    """);

    private static final HttpServer REGISTRY = registry();

    private static ProcessCluster cluster;
    private static WeirClient client;
    private static HeadlessBrowser browser;
    private static ConsolePage page;
    private static volatile boolean isStopped;

    /// Runs the nodes on the loopback interface, each with its own console.
    private static final ProcessCluster.NodeEnvironment WITH_CONSOLES =
            new ProcessCluster.NodeEnvironment() {
                @Override
                public String host(int node) {
                    return "127.0.0.1";
                }

                @Override
                public List<String> commandPrefix(int node) {
                    return List.of();
                }

                @Override
                public String extraConfig(int node) {
                    PORTS.put(node, FreePorts.next());
                    return "console.address=127.0.0.1:"
                            + PORTS.get(node)
                            + "\nschema.registry.url=http://127.0.0.1:"
                            + REGISTRY.getAddress().getPort();
                }
            };

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3, WITH_CONSOLES);
        client = cluster.connect();
        cluster.createTopic(client, "orders", 6);
        cluster.createTopic(client, "payments", 3);
        startClientThread(ConsoleIT::produce);
        startClientThread(() -> consume("billing", "payments"));
        startClientThread(() -> consume("fulfilment", "orders"));
        browser = HeadlessBrowser.start();
        page = new ConsolePage(browser);
    }

    @AfterAll
    static void stop() throws InterruptedException {
        isStopped = true;
        if (browser != null) {
            browser.close();
        }
        for (var thread : CLIENT_THREADS) {
            thread.join();
        }
        client.close();
        cluster.close();
        REGISTRY.stop(0);
    }

    private static HttpServer registry() {
        try {
            var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            var server = HttpServer.create(loopback, 0);
            server.createContext(
                    "/",
                    exchange -> {
                        var response = SCHEMAS.get(exchange.getRequestURI().getPath());
                        exchange.sendResponseHeaders(response == null ? 503 : 200, 0);
                        try (var body = exchange.getResponseBody()) {
                            body.write(
                                    Objects.requireNonNullElse(response, "{}")
                                            .getBytes(StandardCharsets.UTF_8));
                        }
                    });
            server.start();
            return server;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void startClientThread(Runnable task) {
        CLIENT_THREADS.add(Thread.ofPlatform().start(task));
    }

    private static void produce() {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; !isStopped; i++) {
                var value =
                        "{\"order\":\"A-%d\",\"status\":\"%s\",\"total\":%d.40,\"id\":9007199254740993}"
                                .formatted(7_719_000 + i, STATES.get(i % 3), i % 900);
                for (var topic : List.of("orders", "payments")) {
                    var key = ("cust-" + i % 300).getBytes(StandardCharsets.UTF_8);
                    var _ =
                            producer.send(
                                    ProducerRecord.of(
                                            topic, key, value.getBytes(StandardCharsets.UTF_8)));
                }
                LockSupport.parkNanos(50_000_000);
            }
        }
    }

    private static void consume(String group, String topic) {
        var config = ConsumerConfig.of(group, topic);
        try (Consumer consumer = client.consumer(config)) {
            while (!isStopped) {
                var _ = consumer.poll(Duration.ofMillis(200));
            }
        }
    }

    private static Path screenshotPath(String name) {
        return Path.of("target/console", name + ".png");
    }

    @Test
    @Order(1)
    void everyPageIsAccessibleInLightDarkAndPhoneLayouts() {
        browser.open("http://127.0.0.1:" + PORTS.get(1) + "/");
        page.awaitText("The cluster is healthy.");
        for (var mode : List.of("light", "dark", "phone")) {
            browser.resize(mode.equals("phone") ? 390 : 1280, 800);
            browser.run(
                    "document.documentElement.dataset.theme = arguments[0]",
                    mode.equals("dark") ? "dark" : "light");
            for (var address : PAGES) {
                page.show(address);
                LockSupport.parkNanos(Duration.ofMillis(1_200).toNanos());
                page.assertAccessible(address.replaceAll("\\W+", "-") + "-" + mode);
            }
        }
        assertThat(browser.log()).isEmpty();
        browser.resize(1280, 800);
        browser.run("document.documentElement.dataset.theme = 'light'");
    }

    @Test
    @Order(2)
    void titleShowsNodeFailure() {
        browser.open("http://127.0.0.1:" + PORTS.get(1) + "/");
        page.awaitText("The cluster is healthy.");

        cluster.node(3).kill();
        long killedNs = System.nanoTime();
        awaitCluster("the title reports the failure")
                .until(() -> browser.run("return document.title").contains("requires action"));

        Latency.reportSince("console title shows a killed node", killedNs);
        page.awaitText("Node 3 is fenced");
        cluster.node(3).start();
        cluster.node(3).awaitReady();
        awaitCluster("the title reports a healthy cluster")
                .until(() -> browser.run("return document.title").startsWith("Healthy"));
    }

    @Test
    @Order(3)
    void liveViewShowsNewRecordsAndSearchFindsOldOnes() {
        page.show("topic?name=orders&tab=records&q=refused");
        page.awaitText("refused");
        var first = browser.run("return document.querySelector('.records tbody time').textContent");
        awaitCluster("newer records appear")
                .until(
                        () ->
                                browser.run(
                                                        "return document.querySelector('.records"
                                                                + " tbody time').textContent")
                                                .compareTo(first)
                                        > 0);
        browser.screenshot(screenshotPath("records"));

        page.show("topic?name=orders&tab=records&live=off&q=A-7719003");
        page.awaitText("1 total");
        assertThat(browser.run("return document.querySelector('.records tbody').innerText"))
                .contains("A-7719003", "9007199254740993");
    }

    @Test
    @Order(3)
    void decodesAvroAndProtobufValuesWithSchemaRegistry() {
        cluster.createTopic(client, "typed", 1);
        // Each value is the magic byte 0, the schema id, and then a customer name and
        // -9007199254740993 in Avro or Protobuf encoding.
        var avro = "0000000001" + "0c" + "637573742d31" + "8180808080808020";
        var protobuf = "0000000002" + "00" + "0a06" + "637573742d32" + "10" + "8180808080808020";
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : List.of(avro, protobuf)) {
                producer.send(ProducerRecord.of("typed", null, HexFormat.of().parseHex(value)))
                        .join();
            }
        }

        page.load(PORTS.get(1), "topic?name=typed&tab=records&open=0%3A0");
        page.awaitText("Avro, schema 1");

        assertThat(browser.run("return document.querySelector('.records tbody').innerText"))
                .contains("\"customer\": \"cust-1\"", "customer cust-2", "-9007199254740993");
        assertThat(browser.log()).isEmpty();
    }

    @Test
    @Order(3)
    void showsStoredBytesWhileSchemaRegistryIsUnavailable() {
        cluster.createTopic(client, "undecoded", 1);
        page.load(PORTS.get(1), "topic?name=undecoded&tab=records");
        page.awaitText("No records yet");
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(
                            ProducerRecord.of(
                                    "undecoded", null, HexFormat.of().parseHex("0000000003ff")))
                    .join();
        }
        page.awaitText("00 00 00 00 03 ff");
        page.awaitText("The schema registry was unavailable");

        page.load(PORTS.get(1), "topic?name=undecoded&tab=records&live=off");
        page.awaitText("00 00 00 00 03 ff");
        page.awaitText("The schema registry was unavailable");
        page.show("schemas");
        page.awaitText("This node uses the external registry");
        // The other tests require an empty log, so no failed call may follow.
        page.load(PORTS.get(1), "topics");
        assertThat(browser.log()).noneMatch(line -> line.contains("Uncaught"));
    }

    @Test
    @Order(4)
    void resetsOffsetsOfEmptyGroupAsPreviewed() {
        var partition = new TopicPartition("payments", 0);
        client.admin().resetOffsets("idle", List.of(partition), StartPosition.LATEST, false);
        // The cluster status is cached for a second, so the new group may not be listed at first.
        page.show("groups");
        page.click("idle");
        page.awaitText("Reset offsets");
        page.click("Reset offsets");
        page.awaitText("will replay");
        browser.screenshot(screenshotPath("reset"));
        page.click("Replay ");
        awaitCluster("the committed offset is 0")
                .until(
                        () ->
                                client.admin().describeGroup("idle").getPartitionsList().stream()
                                        .anyMatch(
                                                each ->
                                                        AdminResults.topicPartition(each)
                                                                        .equals(partition)
                                                                && AdminResults.committedOffset(
                                                                                        each)
                                                                                .orElse(-1)
                                                                        == 0));
    }

    @Test
    @Order(5)
    void handlesSpecialCharactersInGroupNames() {
        var names =
                List.of(
                        "dc-1/transactions-pending",
                        "prefix_#sometext",
                        "a&b",
                        "%!s(<nil>)",
                        "..",
                        "a%2Fb",
                        "a+b",
                        "ü",
                        "a?b=c");
        for (var name : names) {
            client.admin()
                    .alterGroupOffsets(
                            name, Map.of(new TopicPartition("payments", 1), 1L), Map.of());
            page.show("groups?q=" + java.net.URLEncoder.encode(name, StandardCharsets.UTF_8));
            page.awaitText(name);
            page.click(name);
            awaitCluster("the page shows group " + name).until(() -> page.text("h1").equals(name));
            browser.run("location.reload()");
            page.awaitText("The group has no members");
            assertThat(browser.run("return document.querySelector('h1').textContent"))
                    .isEqualTo(name);
        }
        assertThat(browser.log()).isEmpty();
    }

    @Test
    @Order(6)
    void overviewDrawsChartsAfterOneMinute() {
        page.show("overview");
        awaitCluster("a chart is drawn")
                .until(
                        () ->
                                browser.run(
                                                "return String(!!document.querySelector('.chart"
                                                        + " canvas'))")
                                        .equals("true"));
        browser.screenshot(screenshotPath("overview"));
        assertThat(browser.log()).isEmpty();
    }
}
