// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.Weir;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Tests common CLI commands and common mistakes in their arguments, against a node in this
/// process.
@Timeout(60)
class EverydayCommandsTest {

    @TempDir static Path directory;

    private static TestNode node;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory.resolve("node"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void createIfNotExistsIsIdempotent() {
        assertThat(run("topic", "create", "again", "--if-not-exists")).isZero();
        assertThat(run("topic", "create", "again", "--if-not-exists")).isZero();
        assertThat(out.toString()).contains("topic again created", "topic again already exists");

        assertThat(run("topic", "create", "again")).isEqualTo(1);
        assertThat(err.toString()).contains("TOPIC_EXISTS");
    }

    @Test
    void deleteIfExistsIsIdempotent() {
        run("topic", "create", "done");

        assertThat(run("topic", "delete", "done", "--if-exists")).isZero();
        assertThat(run("topic", "delete", "done", "--if-exists")).isZero();
        assertThat(out.toString()).contains("topic done deleted", "topic done does not exist");

        assertThat(run("topic", "delete", "done")).isEqualTo(1);
        assertThat(err.toString()).contains("there is no topic done");
    }

    @Test
    void namesDifferingInDotOrCaseAreDistinctTopics() throws IOException {
        for (var name : List.of("a.b", "a_b", "A.b")) {
            assertThat(run("topic", "create", name, "--partitions", "1")).isZero();
        }
        produce("a.b", "x\n");
        out.getBuffer().setLength(0);

        run("topic", "list");
        assertThat(out.toString().lines()).contains("a.b", "a_b", "A.b");
        assertThat(endOf("a.b")).isEqualTo("1");
        assertThat(endOf("a_b")).isEqualTo("0");
        assertThat(endOf("A.b")).isEqualTo("0");
    }

    @Test
    void acceptsNameWithLeadingDashAfterDoubleDash() {
        assertThat(runAsIs("topic", "create", "--bootstrap", bootstrap(), "--", "-x")).isZero();
        assertThat(runAsIs("topic", "delete", "--bootstrap", bootstrap(), "--", "-x")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {".", "..", "a/b", "a b", "주문", "a\u001b[31m"})
    void rejectsInvalidTopicNameAndShowsAllowedCharacters(String name) {
        assertThat(run("topic", "create", name)).isEqualTo(1);

        assertThat(err.toString())
                .contains("1 to 249 characters from a-z A-Z 0-9 . _ -")
                .doesNotContain("\u001b");
    }

    @Test
    void limitsTopicNameTo249Characters() {
        assertThat(run("topic", "create", "n".repeat(249))).isZero();
        assertThat(run("topic", "create", "n".repeat(250))).isEqualTo(1);
    }

    @Test
    void rejectsCreatingWritingAndDeletingInternalTopics() throws IOException {
        // The offsets topic does not exist until the first group is used.
        assertThat(produce("__consumer_offsets", "x\n")).isEqualTo(1);
        assertThat(err.toString()).contains("Weir creates its internal topics");
        assertThat(run("topic", "create", "__consumer_offsets")).isEqualTo(1);

        run("topic", "create", "read", "--partitions", "1");
        try (var client = WeirClient.connect(bootstrap())) {
            client.admin().alterGroupOffsets("g", Map.of(new TopicPartition("read", 0), 0L));
        }
        err.getBuffer().setLength(0);

        assertThat(produce("__consumer_offsets", "x\n")).isEqualTo(1);
        assertThat(run("topic", "delete", "__consumer_offsets")).isEqualTo(1);
        // On a slow machine, the commands also print what they are waiting for.
        assertThat(err.toString().lines().filter(line -> !line.startsWith("waiting: ")))
                .hasSize(2)
                .allMatch(line -> line.contains("is internal and read-only"));
        assertThat(run("topic", "describe", "__consumer_offsets")).isZero();
    }

    @Test
    void rejectsReducingPartitionCount() {
        run("topic", "create", "three", "--partitions", "3");

        assertThat(run("topic", "alter", "three", "--partitions", "2")).isEqualTo(1);

        assertThat(err.toString()).contains("cannot reduce the partition count from 3 to 2");
    }

    @Test
    void failedCreateLeavesNoTopic() {
        assertThat(run("topic", "create", "half", "--partitions", "10001")).isEqualTo(1);
        assertThat(run("topic", "create", "half", "--replication-factor", "3")).isEqualTo(1);
        assertThat(run("topic", "create", "half", "--config", "retention.mss=1")).isEqualTo(1);
        assertThat(err.toString())
                .contains("PARTITION_LIMIT", "with 1 brokers", "did you mean retention.ms?");

        run("topic", "list");
        assertThat(out.toString().lines()).doesNotContain("half");
    }

    @Test
    void unknownGroupErrorSuggestsListCommand() {
        for (var command : List.of("describe", "delete")) {
            err.getBuffer().setLength(0);

            assertThat(run("group", command, "a b/c")).isEqualTo(1);
            assertThat(err.toString())
                    .contains("group \"a b/c\" does not exist", "weir group list");
        }
    }

    @Test
    @Timeout(120)
    void healthWaitReportsARunningClusterAsHealthy() throws IOException {
        var disk = Files.getFileStore(directory);
        boolean isDiskNearlyFull = disk.getUsableSpace() < disk.getTotalSpace() / 10;
        var expected = isDiskNearlyFull ? "(?s)degraded.*DISK_NEARLY_FULL.*" : "(?s)healthy: .*";

        // An overloaded machine can cause temporary findings that do not prevent readiness.
        await("a report without temporary findings")
                .until(
                        () -> {
                            out.getBuffer().setLength(0);
                            assertThat(run("cluster", "health", "--wait")).isZero();
                            return out.toString();
                        },
                        report -> report.matches(expected));
    }

    @Test
    void bootstrapListAllowsSpacesAndTrailingComma() {
        var free = "127.0.0.1:1";
        assertThat(runAsIs("topic", "list", "--bootstrap", free + ", " + bootstrap() + ","))
                .isZero();
    }

    /// Simulates a DNS name that resolves to all nodes of a cluster, one of which is down.
    @Test
    void triesNextAddressOfHostIfFirstIsDown() throws IOException {
        var all = "weir-all:" + node.node().port();
        run("topic", "create", "named", "--partitions", "1");
        var file = Files.writeString(directory.resolve("named"), "x\n");

        assertThat(runAsIs("produce", "named", file.toString(), "--bootstrap", all)).isZero();
        assertThat(endOf("named")).isEqualTo("1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://127.0.0.1:9400", "localhost", "127.0.0.1:99999", ":9400", ""})
    void rejectsMalformedAddressAndShowsFormat(String address) {
        assertThat(runAsIs("topic", "list", "--bootstrap", address)).isEqualTo(1);

        assertThat(err.toString()).startsWith("error: --bootstrap: ").contains("use HOST:PORT");
    }

    @Test
    void emptyBootstrapVariableIsIgnored() {
        assertThat(new ConnectionOptions(Map.of("WEIR_BOOTSTRAP", "")).toConfig())
                .isEqualTo(new ConnectionOptions(Map.of()).toConfig());
        assertThat(
                        new ConnectionOptions(Map.of("WEIR_BOOTSTRAP", "a:1,b:2"))
                                .toConfig()
                                .bootstrapServers())
                .containsExactly("a:1", "b:2");
    }

    /// Simulates browsers, port scanners, clients of other systems, and a TLS client on a plaintext
    /// port.
    @Test
    void nodeSurvivesBytesOfOtherProtocols() throws IOException {
        var noise = new byte[1 << 20];
        new Random(7).nextBytes(noise);
        var kafkaHello = new byte[] {0, 0, 0, 10, 0, 18, 0, 3, 0, 0, 0, 1, 0, 0};
        var tlsHello = new byte[] {22, 3, 1, 0, 5, 1, 0, 0, 1, 3};
        var http = "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII);
        try (var silent = new Socket(InetAddress.getLoopbackAddress(), node.node().port())) {
            for (var bytes : List.of(http, kafkaHello, tlsHello, noise)) {
                send(bytes);
            }

            assertThat(run("topic", "list")).isZero();
            assertThat(silent.isConnected()).isTrue();
        }
    }

    private static void send(byte[] bytes) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.node().port())) {
            socket.getOutputStream().write(bytes);
            socket.shutdownOutput();
            socket.getInputStream().readAllBytes();
        } catch (IOException e) {
            // The node may close the connection at any time.
        }
    }

    private String endOf(String topic) {
        out.getBuffer().setLength(0);
        assertThat(run("topic", "describe", topic)).isZero();
        return out.toString().lines().skip(2).findFirst().orElseThrow().strip().split("\\s+")[7];
    }

    private int produce(String topic, String text) throws IOException {
        var file = Files.writeString(Files.createTempFile(directory, "input", ""), text);
        return run("produce", topic, file.toString());
    }

    private static String bootstrap() {
        return "127.0.0.1:" + node.node().port();
    }

    private int run(String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", bootstrap()));
        return runAsIs(all.toArray(String[]::new));
    }

    private int runAsIs(String... arguments) {
        return Weir.run(new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    }
}
