// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;

import dev.weir.testkit.FreePorts;

import org.apache.kafka.common.Uuid;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Runs an Apache Kafka cluster and a Weir cluster as processes on loopback. Node ids start at 1,
/// and retention is not applied during a run. Only clusters of several nodes create topics
/// automatically.
final class KafkaAndWeirProcesses implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    /// Shortens Kafka's periodic checks, and allows timeouts that are as short as Weir's.
    private static final String KAFKA_CLUSTER_CONFIG =
            """
            auto.leader.rebalance.enable=false
            replica.fetch.wait.max.ms=100
            replica.fetch.backoff.ms=50
            transaction.abort.timed.out.transaction.cleanup.interval.ms=200
            group.min.session.timeout.ms=1000
            group.consumer.min.session.timeout.ms=1000
            group.consumer.max.session.timeout.ms=1800000
            group.consumer.min.heartbeat.interval.ms=500
            log.cleaner.dedupe.buffer.size=4194304
            """;

    private final Path directory;
    private final int nodes;
    private final List<Process> processes = new ArrayList<>();

    KafkaAndWeirProcesses(Path directory, int nodes) {
        this.nodes = nodes;
        this.directory = directory;
    }

    /// Starts Kafka from the test class path. It may not accept connections yet.
    ///
    /// @param settings further broker settings, each as `KEY=VALUE`, which override the others
    InetSocketAddress startKafka(String... settings) throws IOException, InterruptedException {
        int controllerPort = FreePorts.next();
        var first = startKafkaNode(1, controllerPort, settings);
        for (int node = 2; node <= nodes; node++) {
            startKafkaNode(node, controllerPort, settings);
        }
        return first;
    }

    /// Node 1 is also the only controller.
    private InetSocketAddress startKafkaNode(int node, int controllerPort, String... settings)
            throws IOException, InterruptedException {
        int port = FreePorts.next();
        var properties = directory.resolve("kafka" + node + ".properties");
        Files.writeString(
                properties,
                """
                process.roles=%7$s
                node.id=%6$d
                controller.quorum.voters=1@%1$s:%3$d
                listeners=PLAINTEXT://%1$s:%2$d%8$s
                controller.listener.names=CONTROLLER
                log.dirs=%4$s
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:ANONYMOUS
                offsets.topic.replication.factor=%9$d
                offsets.topic.num.partitions=4
                transaction.state.log.replication.factor=%9$d
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=%9$d
                share.coordinator.state.topic.replication.factor=1
                share.coordinator.state.topic.min.isr=1
                share.coordinator.state.topic.num.partitions=1
                group.initial.rebalance.delay.ms=0
                group.consumer.assignment.interval.ms=0
                group.coordinator.append.linger.ms=0
                controller.quorum.append.linger.ms=0
                log.initial.task.delay.ms=%5$d
                """
                                .formatted(
                                        HOST,
                                        port,
                                        controllerPort,
                                        directory.resolve("kafka" + node),
                                        DAY_MS,
                                        node,
                                        node == 1 ? "broker,controller" : "broker",
                                        node == 1
                                                ? ",CONTROLLER://" + HOST + ":" + controllerPort
                                                : "",
                                        nodes)
                        + (nodes == 1 ? "" : KAFKA_CLUSTER_CONFIG)
                        + String.join("\n", sharedConfig())
                        + "\n"
                        + String.join("\n", settings));
        var format =
                java(
                        node,
                        "kafka.tools.StorageTool",
                        "format",
                        "--cluster-id",
                        "ErM8dTr9RQSHyzQ6ZNmXZw",
                        "--config",
                        properties.toString());
        assertThat(format.waitFor())
                .as("exit code of Kafka's StorageTool; see %s", directory)
                .isZero();
        java(node, "kafka.Kafka", properties.toString());
        return new InetSocketAddress(HOST, port);
    }

    private List<String> sharedConfig() {
        var config =
                new ArrayList<>(
                        List.of(
                                "auto.create.topics.enable=" + (nodes > 1),
                                "broker.session.timeout.ms=120000",
                                "log.retention.check.interval.ms=" + DAY_MS));
        if (nodes > 1) {
            config.addAll(
                    List.of(
                            "num.partitions=2",
                            "default.replication.factor=2",
                            "replica.lag.time.max.ms=120000"));
        }
        return config;
    }

    /// Puts `kafka-clients` first, so that the broker does not use Weir's versions of its classes.
    private static String kafkaClassPath() {
        var library = Uuid.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(URI.create(library.toString()))
                + File.pathSeparator
                + System.getProperty("java.class.path");
    }

    private Process java(int node, String... arguments) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx1g",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                kafkaClassPath()));
        command.addAll(List.of(arguments));
        return start(
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("kafka" + node + ".log").toFile()));
    }

    /// Starts the binary of this build and waits until it is ready.
    ///
    /// @param settings further node settings, each as `KEY=VALUE`
    InetSocketAddress startWeir(String... settings) throws IOException {
        var log = directory.resolve("weir.log");
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of("../broker-node/target/weir").toAbsolutePath().toString(),
                                "dev",
                                "--nodes=" + nodes,
                                "--base-port=0",
                                "--dir=" + directory.resolve("weir")));
        Stream.concat(sharedConfig().stream(), Stream.of(settings))
                .forEach(entry -> command.addAll(List.of("--config", entry)));
        var dev = start(new ProcessBuilder(command).redirectError(log.toFile()));
        var ready = dev.inputReader(UTF_8).readLine();
        assertThat(ready)
                .as("first line of weir dev; its log: %s", Files.readString(log))
                .isNotNull();
        return address(new ObjectMapper().readTree(ready).path("bootstrap").asText());
    }

    /// Parses `HOST:PORT`.
    static InetSocketAddress address(String text) {
        int colon = text.lastIndexOf(':');
        return new InetSocketAddress(
                text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }

    private Process start(ProcessBuilder builder) throws IOException {
        var process = builder.start();
        processes.add(process);
        return process;
    }

    @Override
    public void close() {
        for (var process : processes) {
            var all = Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
            all.forEach(ProcessHandle::destroyForcibly);
            all.forEach(each -> each.onExit().join());
        }
    }
}
