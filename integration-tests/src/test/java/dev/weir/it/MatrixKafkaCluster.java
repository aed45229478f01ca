// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Runs Apache Kafka from the test class path for the client compatibility test, [ClientMatrixIT].
final class MatrixKafkaCluster extends MatrixCluster {
    private static final String CONFIG =
            """
            process.roles=broker,controller
            node.id=%d
            controller.quorum.voters=%s
            listeners=PLAINTEXT://127.0.0.1:%d,INTERNAL://%4$s,CONTROLLER://%5$s
            advertised.listeners=PLAINTEXT://%6$s,INTERNAL://%4$s
            log.dirs=%7$s
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
            controller.listener.names=CONTROLLER
            inter.broker.listener.name=INTERNAL
            broker.heartbeat.interval.ms=500
            min.insync.replicas=2
            offsets.topic.num.partitions=3
            transaction.state.log.num.partitions=3
            group.initial.rebalance.delay.ms=0
            producer.id.expiration.check.interval.ms=500
            log.cleaner.dedupe.buffer.size=2097152
            """;

    private final int firstPort = FreePorts.consecutive(3 * NODES.size());
    private final Map<Integer, Process> processes = new HashMap<>();

    MatrixKafkaCluster(Path directory) {
        super(directory);
    }

    @Override
    void startProcesses() throws IOException, InterruptedException {
        var voters =
                NODES.stream()
                        .map(node -> node + "@" + controllerAddress(node))
                        .collect(Collectors.joining(","));
        for (int node : NODES) {
            Files.writeString(
                    config(node),
                    COMMON_CONFIG
                            + CONFIG.formatted(
                                    node,
                                    voters,
                                    port(node),
                                    "127.0.0.1:" + (port(node) + 1),
                                    controllerAddress(node),
                                    advertisedAddress(node),
                                    directory.resolve("node-" + node)));
            java(
                    node,
                    "kafka.tools.StorageTool",
                    "format",
                    "--cluster-id=ErM8dTr9RQSHyzQ6ZNmXZw",
                    "--config=" + config(node));
        }
        for (int node : NODES) {
            assertThat(processes.get(node).waitFor())
                    .as("exit code of Kafka's StorageTool; see %s", directory)
                    .isZero();
            startProcess(node);
        }
    }

    private String controllerAddress(int node) {
        return "127.0.0.1:" + (port(node) + 2);
    }

    private Path config(int node) {
        return directory.resolve("node-" + node + ".properties");
    }

    private void java(int node, String main, String... arguments) throws IOException {
        var command = JavaProcess.command(List.of(JavaProcess.kafkaClientsJar()), main, arguments);
        var log = Redirect.appendTo(directory.resolve("node-" + node + ".log").toFile());
        processes.put(
                node,
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log).start());
    }

    @Override
    void startProcess(int node) throws IOException {
        java(node, "kafka.Kafka", config(node).toString());
    }

    @Override
    void stopProcess(int node, boolean isKilled) throws InterruptedException {
        var process = processes.get(node);
        if (isKilled) {
            process.destroyForcibly();
        } else {
            process.destroy();
        }
        assertThat(process.waitFor(Await.TIMEOUT)).as("Kafka's node %d exits", node).isTrue();
    }

    @Override
    void killProcesses() {
        processes.values().forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Override
    int port(int node) {
        return firstPort + 3 * (node - 1);
    }

    @Override
    void expireProducers(List<TopicPartition> partitions) throws Exception {
        setProducerExpiration(Duration.ofSeconds(1));
        eventually("the producer states have expired")
                .until(
                        () ->
                                admin().describeProducers(partitions).all().get().values().stream()
                                        .allMatch(state -> state.activeProducers().isEmpty()));
        setProducerExpiration(Duration.ofDays(1));
    }

    private void setProducerExpiration(Duration time) throws Exception {
        var entry = new ConfigEntry("producer.id.expiration.ms", String.valueOf(time.toMillis()));
        var change = new AlterConfigOp(entry, AlterConfigOp.OpType.SET);
        var brokers = new ConfigResource(ConfigResource.Type.BROKER, "");
        admin().incrementalAlterConfigs(Map.of(brokers, List.of(change))).all().get();
    }
}
