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

/// Runs one Apache Kafka node and one Weir node as processes on loopback. Both have the node id 1,
/// do not create topics automatically, and do not apply retention during a run.
final class KafkaAndWeirProcesses implements AutoCloseable {

    private static final String HOST = "127.0.0.1";
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private final Path directory;
    private final List<Process> processes = new ArrayList<>();

    KafkaAndWeirProcesses(Path directory) {
        this.directory = directory;
    }

    /// Starts Kafka from the test class path. It may not accept connections yet.
    InetSocketAddress startKafka() throws IOException, InterruptedException {
        int port = FreePorts.next();
        int controllerPort = FreePorts.next();
        var properties = directory.resolve("kafka.properties");
        Files.writeString(
                properties,
                """
                process.roles=broker,controller
                node.id=1
                controller.quorum.voters=1@%1$s:%3$d
                listeners=PLAINTEXT://%1$s:%2$d,CONTROLLER://%1$s:%3$d
                controller.listener.names=CONTROLLER
                log.dirs=%4$s
                auto.create.topics.enable=false
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                super.users=User:ANONYMOUS
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=4
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=1
                share.coordinator.state.topic.replication.factor=1
                share.coordinator.state.topic.min.isr=1
                share.coordinator.state.topic.num.partitions=1
                group.initial.rebalance.delay.ms=0
                group.consumer.assignment.interval.ms=0
                group.coordinator.append.linger.ms=0
                controller.quorum.append.linger.ms=0
                broker.session.timeout.ms=120000
                log.retention.check.interval.ms=%5$d
                log.initial.task.delay.ms=%5$d
                """
                        .formatted(HOST, port, controllerPort, directory.resolve("kafka"), DAY_MS));
        var format =
                java(
                        "kafka.tools.StorageTool",
                        "format",
                        "--cluster-id",
                        "ErM8dTr9RQSHyzQ6ZNmXZw",
                        "--config",
                        properties.toString());
        assertThat(format.waitFor())
                .as("exit code of Kafka's StorageTool; see %s", directory)
                .isZero();
        java("kafka.Kafka", properties.toString());
        return new InetSocketAddress(HOST, port);
    }

    /// Puts `kafka-clients` first, so that the broker does not use Weir's versions of its classes.
    private static String kafkaClassPath() {
        var library = Uuid.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(URI.create(library.toString()))
                + File.pathSeparator
                + System.getProperty("java.class.path");
    }

    private Process java(String... arguments) throws IOException {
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
                        .redirectOutput(directory.resolve("kafka.log").toFile()));
    }

    /// Starts the binary of this build and waits until it is ready.
    InetSocketAddress startWeir() throws IOException {
        var log = directory.resolve("weir.log");
        var dev =
                start(
                        new ProcessBuilder(
                                        Path.of("../broker-node/target/weir")
                                                .toAbsolutePath()
                                                .toString(),
                                        "dev",
                                        "--nodes",
                                        "1",
                                        "--base-port",
                                        "0",
                                        "--dir",
                                        directory.resolve("weir").toString(),
                                        "--config",
                                        "auto.create.topics.enable=false",
                                        "--config",
                                        "broker.session.timeout.ms=120000",
                                        "--config",
                                        "log.retention.check.interval.ms=" + DAY_MS)
                                .redirectError(log.toFile()));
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
