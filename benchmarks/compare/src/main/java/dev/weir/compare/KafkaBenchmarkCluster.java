// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Runs a local Apache Kafka cluster for benchmarks. Each node is a combined broker and controller
/// on free ports of 127.0.0.1, started as Kafka's scripts would start it. Settings that this class
/// does not list keep Kafka's defaults.
final class KafkaBenchmarkCluster {

    /// The JVM options that `kafka-run-class.sh` uses.
    static final List<String> JVM_OPTIONS =
            List.of(
                    "-server",
                    "-XX:+UseG1GC",
                    "-XX:MaxGCPauseMillis=20",
                    "-XX:InitiatingHeapOccupancyPercent=35",
                    "-XX:+ExplicitGCInvokesConcurrent",
                    "-Djava.awt.headless=true");

    /// The heap size that `kafka-server-start.sh` uses.
    static final String DEFAULT_HEAP = "1g";

    /// Removes a deleted topic's files quickly instead of after a minute. It has no other effect on
    /// the benchmarks.
    private static final int DELETE_DELAY_MS = 1000;

    private static final String CLUSTER_ID = "ErM8dTr9RQSHyzQ6ZNmXZw";

    private final ChildProcessManager processManager;
    private final List<Process> processes = new ArrayList<>();
    private final List<Path> configs = new ArrayList<>();
    private final List<Path> dataDirectories = new ArrayList<>();
    private final String bootstrap;
    private final List<String> heapOptions;

    /// Formats and starts the nodes, without waiting for them to be ready.
    ///
    /// @param extraProperties additional `key=value` lines for `server.properties`
    /// @param tls the certificates, or empty for plaintext
    KafkaBenchmarkCluster(
            ChildProcessManager processManager,
            int nodes,
            String heap,
            Path directory,
            List<String> extraProperties,
            Optional<SecureClusterFiles> tls) {
        this.processManager = processManager;
        heapOptions = List.of("-Xms" + heap, "-Xmx" + heap);
        var ports = freePorts(nodes * 2);
        bootstrap =
                ports.subList(0, nodes).stream()
                        .map(port -> "127.0.0.1:" + port)
                        .collect(Collectors.joining(","));
        var voters =
                IntStream.rangeClosed(1, nodes)
                        .mapToObj(id -> id + "@127.0.0.1:" + ports.get(nodes + id - 1))
                        .collect(Collectors.joining(","));
        try {
            for (var id = 1; id <= nodes; id++) {
                var home = Files.createDirectories(directory.resolve("node-" + id));
                var data = Files.createDirectories(home.resolve("data"));
                var properties = home.resolve("server.properties");
                var lines = new ArrayList<String>();
                lines.addAll(
                        properties(
                                id,
                                nodes,
                                ports.get(id - 1),
                                ports.get(nodes + id - 1),
                                voters,
                                data));
                lines.add(
                        "listener.security.protocol.map=CONTROLLER:%1$s,BROKER:%1$s"
                                .formatted(tls.isPresent() ? "SSL" : "PLAINTEXT"));
                if (tls.isPresent()) {
                    lines.addAll(tls.get().kafkaServerSettings(id, home));
                }
                lines.addAll(extraProperties);
                Files.write(properties, lines);
                processManager.run("kafka-format-" + id, formatCommand(properties), Map.of());
                dataDirectories.add(data);
                configs.add(properties);
                processes.add(start(properties));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Process start(Path properties) {
        return processManager.start(
                serverCommand(properties), properties.resolveSibling("server.log"));
    }

    /// Kills a node.
    ///
    /// @return an action that restarts it
    Runnable kill(int id) {
        processes.get(id - 1).destroyForcibly().onExit().join();
        return () -> processes.set(id - 1, start(configs.get(id - 1)));
    }

    String bootstrap() {
        return bootstrap;
    }

    List<String> heapOptions() {
        return heapOptions;
    }

    List<Path> dataDirectories() {
        return dataDirectories;
    }

    List<Long> pids() {
        return processes.stream().map(Process::pid).toList();
    }

    boolean areAlive() {
        return processes.stream().allMatch(Process::isAlive);
    }

    /// Returns the start of a `java` command line that uses this JVM's executable and class path.
    static List<String> javaCommand(String logging, List<String> options) {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        command.add("-Dlog4j2.configurationFile=classpath:" + logging);
        command.add("-cp");
        command.add(System.getProperty("java.class.path"));
        return command;
    }

    private static List<String> formatCommand(Path properties) {
        var command = javaCommand("log4j2.xml", List.of("-Xmx256m", "-XX:TieredStopAtLevel=1"));
        command.addAll(
                List.of(
                        "kafka.tools.StorageTool",
                        "format",
                        "--cluster-id",
                        CLUSTER_ID,
                        "--config",
                        properties.toString()));
        return command;
    }

    private List<String> serverCommand(Path properties) {
        var options = new ArrayList<>(heapOptions);
        options.addAll(JVM_OPTIONS);
        var command = javaCommand("log4j2-node.xml", options);
        command.addAll(List.of("kafka.Kafka", properties.toString()));
        return command;
    }

    private static List<String> properties(
            int id, int nodes, int port, int controllerPort, String voters, Path data) {
        var replicas = Math.min(nodes, 3);
        var minInSync = replicas > 1 ? 2 : 1;
        return List.of(
                "process.roles=broker,controller",
                "node.id=" + id,
                "controller.quorum.voters=" + voters,
                "listeners=BROKER://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d"
                        .formatted(port, controllerPort),
                "advertised.listeners=BROKER://127.0.0.1:" + port,
                "controller.listener.names=CONTROLLER",
                "inter.broker.listener.name=BROKER",
                "log.dirs=" + data,
                "auto.create.topics.enable=false",
                "log.segment.delete.delay.ms=" + DELETE_DELAY_MS,
                "default.replication.factor=" + replicas,
                "min.insync.replicas=" + minInSync,
                "offsets.topic.replication.factor=" + replicas,
                "transaction.state.log.replication.factor=" + replicas,
                "transaction.state.log.min.isr=" + minInSync,
                "share.coordinator.state.topic.replication.factor=" + replicas,
                "share.coordinator.state.topic.min.isr=" + minInSync);
    }

    /// Returns distinct ports of 127.0.0.1 that are not in use.
    static List<Integer> freePorts(int count) {
        var sockets = new ArrayList<ServerSocket>();
        try {
            for (var i = 0; i < count; i++) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            var ports = sockets.stream().map(ServerSocket::getLocalPort).toList();
            for (var socket : sockets) {
                socket.close();
            }
            return ports;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
