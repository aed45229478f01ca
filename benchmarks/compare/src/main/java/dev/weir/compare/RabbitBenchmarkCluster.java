// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Runs a local RabbitMQ cluster for benchmarks, from an installed package. The nodes and their own
/// Erlang port mapper (`epmd`) use free ports of 127.0.0.1 and a private directory, so they do not
/// affect the machine's RabbitMQ service. Settings that this class does not list keep their
/// defaults.
final class RabbitBenchmarkCluster {
    private static final String HOST = "127.0.0.1";
    private static final int NODES = BenchmarkClusterOptions.NODES;

    private final ChildProcessManager processes;
    private final Path server;
    private final Path directory;
    private final List<Integer> amqpPorts;
    private final List<Integer> distributionPorts;
    private final String epmdPort;
    private final List<Process> nodes = new ArrayList<>();

    /// Starts the nodes, and waits until they accept connections.
    ///
    /// @param server RabbitMQ's own `rabbitmq-server` script, not a wrapper that changes the user
    RabbitBenchmarkCluster(ChildProcessManager processes, Path server, Path directory)
            throws IOException {
        this.processes = processes;
        this.server = server;
        this.directory = Files.createDirectories(directory);
        var ports = KafkaBenchmarkCluster.freePorts(2 * NODES + 1);
        amqpPorts = ports.subList(0, NODES);
        distributionPorts = ports.subList(NODES, 2 * NODES);
        epmdPort = ports.getLast().toString();
        var cookie = directory.resolve(".erlang.cookie");
        Files.writeString(cookie, UUID.randomUUID().toString());
        Files.setPosixFilePermissions(cookie, PosixFilePermissions.fromString("r--------"));
        processes.start(
                List.of("epmd", "-address", HOST, "-port", epmdPort),
                directory.resolve("epmd.log"));
        WaitUtils.until("epmd listening", () -> isListening(ports.getLast()));
        // The first node forms the cluster, and the others join it.
        start(0);
        awaitNodes();
        for (int node = 1; node < NODES; node++) {
            start(node);
        }
        awaitNodes();
    }

    List<Integer> amqpPorts() {
        return amqpPorts;
    }

    List<Long> pids() {
        return nodes.stream().map(Process::pid).toList();
    }

    /// Waits until every node stores a replica of each queue. RabbitMQ would create fewer replicas
    /// without an error if a node had not joined the cluster.
    void awaitReplicas(int queues) {
        for (int node = 0; node < NODES; node++) {
            var replicas = home(node).resolve("data", "quorum", name(node)).toFile();
            WaitUtils.until(
                    "%d queues in %s".formatted(queues, replicas),
                    () -> {
                        // Directories are named after the virtual host, which is "/".
                        var names = replicas.list((_, name) -> name.startsWith("2F_"));
                        return names != null && names.length == queues;
                    });
        }
    }

    private void start(int node) throws IOException {
        var home = Files.createDirectories(home(node));
        var config = new ArrayList<String>();
        config.add("listeners.tcp.1 = " + HOST + ":" + amqpPorts.get(node));
        if (node > 0) {
            config.add("cluster_formation.peer_discovery_backend = classic_config");
            config.add("cluster_formation.classic_config.nodes.1 = " + name(0));
            config.add("cluster_formation.classic_config.nodes.2 = " + name(node));
        }
        Files.write(home.resolve("rabbitmq.conf"), config);
        nodes.add(
                processes.start(
                        List.of(server.toString()), environment(node), home.resolve("server.log")));
    }

    private Map<String, String> environment(int node) {
        var home = home(node);
        var variables = new HashMap<String, String>();
        variables.put("HOME", directory.toString());
        variables.put("ERL_EPMD_ADDRESS", HOST);
        variables.put("ERL_EPMD_PORT", epmdPort);
        variables.put("ERL_FLAGS", "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}");
        variables.put("ERL_CRASH_DUMP", home + "/erl_crash.dump");
        variables.put("RABBITMQ_NODENAME", name(node));
        variables.put("RABBITMQ_DIST_PORT", distributionPorts.get(node).toString());
        variables.put("RABBITMQ_CONF_ENV_FILE", home + "/rabbitmq-env.conf");
        variables.put("RABBITMQ_CONFIG_FILE", home + "/rabbitmq.conf");
        variables.put("RABBITMQ_ADVANCED_CONFIG_FILE", home + "/advanced.config");
        variables.put("RABBITMQ_ENABLED_PLUGINS_FILE", home + "/enabled_plugins");
        variables.put("RABBITMQ_MNESIA_BASE", home.toString());
        variables.put("RABBITMQ_MNESIA_DIR", home + "/data");
        variables.put("RABBITMQ_LOG_BASE", home.toString());
        // The nodes share the cores, so their schedulers must neither spin nor bind to a core.
        variables.put("RABBITMQ_SCHEDULER_BUSY_WAIT_THRESHOLD", "none");
        variables.put("RABBITMQ_SCHEDULER_BIND_TYPE", "u");
        // The script then replaces itself with the Erlang VM, whose CPU time is read by process id.
        variables.put("RUNNING_UNDER_SYSTEMD", "true");
        return variables;
    }

    private void awaitNodes() {
        WaitUtils.until(
                "RabbitMQ's nodes listening",
                () -> {
                    if (!nodes.stream().allMatch(Process::isAlive)) {
                        throw new ComparisonException(
                                "a RabbitMQ node has exited: see server.log, which --dir DIR --keep"
                                        + " preserves");
                    }
                    return amqpPorts.stream()
                            .limit(nodes.size())
                            .allMatch(RabbitBenchmarkCluster::isListening);
                });
    }

    private static boolean isListening(int port) {
        try (var socket = new Socket(HOST, port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private Path home(int node) {
        return directory.resolve("node-" + node);
    }

    private static String name(int node) {
        return "rabbit" + node + "@localhost";
    }
}
