// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Runs Kafka's command-line tools and Kafka Connect as separate processes against the `weir`
/// binary.
@Tag("tools")
class KafkaToolsIT {

    private static final String TOOLS = "org.apache.kafka.tools.";

    @TempDir private static Path directory;

    private static DevNodeProcess node;

    @BeforeAll
    static void start() throws IOException {
        // Disables logging, because the tests check the tools' output.
        Files.writeString(
                directory.resolve("quiet.xml"),
                """
                <configuration>
                  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
                  <root level="OFF"/>
                </configuration>
                """);
        node = DevNodeProcess.start(directory.resolve("cluster"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static List<String> command(String mainClass, String... arguments) {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx256m",
                                "-Dlogback.configurationFile=" + directory.resolve("quiet.xml"),
                                "-cp",
                                System.getProperty("java.class.path"),
                                mainClass));
        command.addAll(List.of(arguments));
        return command;
    }

    /// Runs a tool, asserts that it exits with code 0, and returns its standard output.
    private static String run(String input, String mainClass, String... arguments) {
        var err = directory.resolve("err");
        try {
            var process =
                    new ProcessBuilder(command(mainClass, arguments))
                            .redirectError(err.toFile())
                            .start();
            try (var stdin = process.getOutputStream()) {
                stdin.write(input.getBytes(UTF_8));
            }
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as("%s%s", output, Files.readString(err)).isZero();
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static String tool(String mainClass, String... arguments) {
        var all = new ArrayList<>(List.of("--bootstrap-server", node.bootstrap()));
        all.addAll(List.of(arguments));
        return run("", mainClass, all.toArray(String[]::new));
    }

    private static String lines(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "line " + i + "\n")
                .collect(Collectors.joining());
    }

    @Test
    void kafkaCliToolsManageTopicsRecordsGroupsAndConfigs() {
        tool(TOOLS + "TopicCommand", "--create", "--topic", "orders", "--partitions", "3");
        assertThat(tool(TOOLS + "TopicCommand", "--describe", "--topic", "orders"))
                .contains("PartitionCount: 3")
                .contains("Partition: 2");

        run(
                lines(300),
                TOOLS + "ConsoleProducer",
                "--bootstrap-server",
                node.bootstrap(),
                "--topic",
                "orders");
        var read =
                tool(
                        TOOLS + "consumer.ConsoleConsumer",
                        "--topic",
                        "orders",
                        "--group",
                        "billing",
                        "--from-beginning",
                        "--max-messages",
                        "300");
        assertThat(read.lines().sorted()).isEqualTo(lines(300).lines().sorted().toList());
        assertThat(
                        node.run("group", "describe", "billing", "--output", "json")
                                .assertSucceeded()
                                .outText())
                .contains("\"kind\":\"classic\"")
                .doesNotContain("\"committed\":null");
        assertThat(
                        tool(
                                TOOLS + "consumer.group.ConsumerGroupCommand",
                                "--describe",
                                "--group",
                                "billing"))
                .contains("orders");

        var settings = new String[] {"--entity-type", "topics", "--entity-name", "orders"};
        tool(
                TOOLS + "ConfigCommand",
                concat(settings, "--alter", "--add-config", "retention.ms=5000000"));
        assertThat(tool(TOOLS + "ConfigCommand", concat(settings, "--describe")))
                .contains("retention.ms=5000000");
        assertThat(node.run("topic", "describe", "orders").assertSucceeded().outText())
                .contains("5000000");
    }

    /// Node 2 is stopped halfway, so that a reassignment to it stays unfinished. The tool refuses
    /// to target a node that is down, so `weir` starts those. It also cannot clear the throttle of
    /// such a node. <https://issues.apache.org/jira/browse/KAFKA-9478>
    @Test
    void reassignToolExecutesReplacesCancelsAndVerifies() throws IOException {
        try (var cluster = ProcessCluster.start(directory.resolve("reassign"), 3)) {
            cluster.run("topic", "create", "t", "--replica-assignment", "1").assertSucceeded();
            var reassign = TOOLS + "reassign.ReassignPartitionsCommand";
            var server = new String[] {"--bootstrap-server", cluster.bootstrap()};
            var first = concat(server, "--reassignment-json-file", plan("first", 3));
            var second = concat(server, "--reassignment-json-file", plan("second", 2));

            assertThat(run("", reassign, concat(first, "--execute", "--throttle", "5000000")))
                    .contains("Successfully started");
            awaitReassignments(cluster);
            assertThat(run("", reassign, concat(first, "--verify")))
                    .contains("t-0 is completed", "Clearing broker-level throttles");
            assertThat(cluster.run("cluster", "metadata").assertSucceeded().outText())
                    .doesNotContain("throttled");

            cluster.node(2).terminate();
            cluster.run("cluster", "reassign", "t", "--to", "2").assertSucceeded();
            assertThat(run("", reassign, concat(server, "--list")))
                    .contains("t-0: replicas: 2,3. adding: 2. removing: 3.");
            assertThat(
                            run(
                                    "",
                                    TOOLS + "TopicCommand",
                                    concat(server, "--describe", "--topic", "t")))
                    .contains("ReplicationFactor: 1", "Adding Replicas: 2");
            assertThat(
                            run(
                                    "",
                                    TOOLS + "TopicCommand",
                                    concat(server, "--describe", "--under-replicated-partitions")))
                    .doesNotContain("Topic: t");
            assertThat(run("", reassign, concat(second, "--cancel", "--preserve-throttles")))
                    .contains("Successfully cancelled");

            cluster.run("cluster", "reassign", "t", "--to", "2").assertSucceeded();
            var third = concat(server, "--reassignment-json-file", plan("third", 1));
            assertThat(run("", reassign, concat(third, "--execute", "--additional")))
                    .contains("Successfully started");
            awaitReassignments(cluster);
            assertThat(run("", reassign, concat(third, "--verify", "--preserve-throttles")))
                    .contains("t-0 is completed");
            assertThat(run("", reassign, concat(second, "--verify", "--preserve-throttles")))
                    .contains("replica set is 1 rather than 2");
        }
    }

    private static void awaitReassignments(ProcessCluster cluster) {
        cluster.run("cluster", "reassignments", "--wait", "--timeout", "60").assertSucceeded();
    }

    private static String plan(String name, int nodeId) throws IOException {
        var json =
                "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[%d]}]}"
                        .formatted(nodeId);
        return Files.writeString(directory.resolve(name + ".json"), json).toString();
    }

    private static String[] concat(String[] some, String... more) {
        var all = new ArrayList<>(List.of(some));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    private static long linesOf(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file).lines().count() : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void kafkaConnectCopiesFileThroughTopic() throws Exception {
        var source = Files.writeString(directory.resolve("in"), lines(500));
        var sink = directory.resolve("out");
        var worker =
                Files.writeString(
                        directory.resolve("worker.properties"),
                        """
                        bootstrap.servers=%s
                        listeners=http://127.0.0.1:0
                        key.converter=org.apache.kafka.connect.storage.StringConverter
                        value.converter=org.apache.kafka.connect.storage.StringConverter
                        offset.storage.file.filename=%s
                        offset.flush.interval.ms=500
                        plugin.discovery=service_load
                        """
                                .formatted(node.bootstrap(), directory.resolve("offsets")));
        var in =
                Files.writeString(
                        directory.resolve("in.properties"),
                        """
                        name=in
                        connector.class=dev.weir.it.FileConnectors$Source
                        file=%s
                        topic=moved
                        """
                                .formatted(source));
        var out =
                Files.writeString(
                        directory.resolve("out.properties"),
                        """
                        name=out
                        connector.class=dev.weir.it.FileConnectors$Sink
                        file=%s
                        topics=moved
                        """
                                .formatted(sink));
        var connect =
                new ProcessBuilder(
                                command(
                                        "org.apache.kafka.connect.cli.ConnectStandalone",
                                        worker.toString(),
                                        in.toString(),
                                        out.toString()))
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("connect.log").toFile())
                        .start();
        try {
            awaitCluster("all lines reach the sink file")
                    .until(
                            () -> {
                                assertThat(connect.isAlive()).isTrue();
                                return linesOf(sink) == 500;
                            });
        } finally {
            connect.destroy();
            connect.waitFor(30, TimeUnit.SECONDS);
        }
        assertThat(sink).hasContent(lines(500));
    }
}
