// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// Sends random requests to the supported Kafka APIs. Each request must get a response or close its
/// connection, without an internal error and without leaking memory or connections.
///
/// `-Dweir.fuzz.runs=10000000` sends more requests than the build does, and `-Dweir.fuzz.seed=N`
/// selects different ones. Inputs that once revealed a bug are stored in `kafka-fuzz.txt`, one
/// connection per line.
class KafkaFuzzTest {

    private static final int RUNS = Integer.getInteger("weir.fuzz.runs", 20_000);
    private static final long SEED = Long.getLong("weir.fuzz.seed", 4711);
    private static final int MAX_REQUESTS = 40;
    private static final int CLIENTS = 4;

    @TempDir private static Path directory;

    private static TestNode node;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
        try (var client = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            client.admin()
                    .createTopic(new NewTopic(RandomRequestGenerator.TOPIC, 3, 1, Map.of()), false);
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    @Tag("long")
    void randomRequestsGetResponseOrCloseConnection() throws Exception {
        var served = servedApis();
        var seeds = new AtomicLong(SEED);
        var sent = new AtomicInteger();
        try (var clients = Executors.newFixedThreadPool(CLIENTS)) {
            var running = new ArrayList<Future<?>>();
            for (int i = 0; i < CLIENTS; i++) {
                running.add(
                        clients.submit(
                                () -> {
                                    while (sent.get() < RUNS) {
                                        sent.addAndGet(
                                                sendRequests(served, seeds.getAndIncrement()));
                                    }
                                }));
            }
            for (var each : running) {
                each.get();
            }
        }
        assertNoLeaks("seeds " + SEED + " to " + seeds);
    }

    /// Sends the requests that `seed` determines on one connection, and returns their number.
    private static int sendRequests(List<KafkaApi> served, long seed) {
        var random = new SplittableRandom(seed);
        var frames = new RandomRequestGenerator(random);
        var bytes = new ByteArrayOutputStream();
        int count = random.nextInt(1, MAX_REQUESTS);
        for (int i = 0; i < count; i++) {
            bytes.writeBytes(frames.next(served.get(random.nextInt(served.size())), i));
        }
        sendRequests(bytes.toByteArray(), random, "seed " + seed);
        return count;
    }

    @Test
    void recordedRegressionInputsCauseNoFailure() throws IOException {
        try (var lines = KafkaFuzzTest.class.getResourceAsStream("/kafka-fuzz.txt")) {
            for (var line : new String(lines.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                if (!line.isBlank() && !line.startsWith("#")) {
                    sendRequests(
                            HexFormat.of().parseHex(line.strip()), new SplittableRandom(1), line);
                }
            }
        }
        assertNoLeaks("the inputs in kafka-fuzz.txt");
    }

    /// Returns the supported APIs, except those that would delete the test topic or unregister the
    /// broker.
    private static List<KafkaApi> servedApis() {
        try (var client = new RawKafkaClient(node.node().port())) {
            return client
                    .call(
                            KafkaApi.API_VERSIONS,
                            0,
                            new ApiVersionsRequestData(),
                            new ApiVersionsResponseData())
                    .apiKeys()
                    .stream()
                    .flatMap(key -> KafkaApi.find(key.apiKey()).stream())
                    .filter(
                            api ->
                                    api != KafkaApi.DELETE_TOPICS
                                            && api != KafkaApi.UNREGISTER_BROKER)
                    .toList();
        }
    }

    /// Sends the bytes in random pieces, and reads until the last response arrives or the
    /// connection is closed.
    private static void sendRequests(byte[] bytes, SplittableRandom random, String description) {
        int last = Integer.MAX_VALUE;
        var end =
                RawKafkaClient.frame(KafkaApi.API_VERSIONS, 0, last, new ApiVersionsRequestData());
        try (var client = new RawKafkaClient(node.node().port())) {
            try {
                int from = 0;
                for (int pieces = random.nextInt(4); pieces > 0 && from < bytes.length; pieces--) {
                    int to = random.nextInt(from, bytes.length) + 1;
                    client.sendBytes(Arrays.copyOfRange(bytes, from, to));
                    from = to;
                }
                client.sendBytes(Arrays.copyOfRange(bytes, from, bytes.length));
                client.sendBytes(end);
            } catch (UncheckedIOException _) {
                // The node has already closed the connection.
            }
            assertThat(client.readUntil(last)).as(description).isTrue();
        } catch (AssertionError e) {
            throw new AssertionError(description + ": " + HexFormat.of().formatHex(bytes), e);
        }
    }

    private static void assertNoLeaks(String description) {
        var idle =
                List.of(
                        "weir_produce_budget_used_bytes 0.0",
                        "weir_kafka_open_connections 0.0",
                        "weir_kafka_closed_connections_total{cause=\"internal_error\"} 0.0");
        // The deadline precedes the node's own timeouts, which would also release the resources.
        await(description)
                .atMost(Duration.ofSeconds(10))
                .untilAsserted(
                        () -> {
                            var metrics = node.node().scrapeMetrics();
                            assertThat(idle).allMatch(metrics::contains);
                        });
    }
}
