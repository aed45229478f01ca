// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.client.ClientException;
import dev.weir.client.ClusterDescription;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/// Nodes on this machine, each in a process of its own.
///
/// **Threading:** any thread.
final class LocalCluster {

    /// Three nodes share a machine with those who try them out.
    private static final String MULTI_NODE_HEAP = "256m";

    private static final String SINGLE_NODE_HEAP = "512m";
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final TreeMap<Integer, BrokerConfig> settings = new TreeMap<>();
    private final TreeMap<Integer, Path> configs = new TreeMap<>();
    private final ConcurrentSkipListMap<Integer, LocalNodeProcess> nodes =
            new ConcurrentSkipListMap<>();
    private final List<String> jvmOptions = new ArrayList<>();

    /// Starts nothing yet.
    ///
    /// @param files the nodes' configuration files
    /// @param jvmOptions of each node's JVM, besides the usual ones
    LocalCluster(List<Path> files, List<String> jvmOptions) {
        for (var file : files) {
            var config = BrokerConfig.load(file);
            settings.put(config.nodeId(), config);
            configs.put(config.nodeId(), file);
        }
        var defaultHeap = files.size() == 1 ? SINGLE_NODE_HEAP : MULTI_NODE_HEAP;
        this.jvmOptions.addAll(SelfLauncher.heapOptions(System.getenv(), defaultHeap));
        this.jvmOptions.addAll(jvmOptions);
    }

    /// Starts all nodes at once, because none has a quorum alone. Waits until every node serves,
    /// for as long as all processes are alive.
    ///
    /// @param err receives progress lines if the start is slow
    /// @throws CommandFailedException if a port is taken or a node ends; the other nodes keep
    ///   running
    void start(PrintWriter err) {
        for (var config : settings.values()) {
            config.warnings().forEach(line -> err.println("warning: " + line));
        }
        err.flush();
        settings.values().forEach(DevClusterDirectory::checkPortsAreFree);
        configs.forEach((id, config) -> nodes.put(id, LocalNodeProcess.start(config, jvmOptions)));
        try (var client = WeirClient.connect(bootstrap())) {
            new ClusterStartupWaiter(err, System::nanoTime).await(() -> pendingStart(client));
        }
    }

    private Optional<String> pendingStart(WeirClient client) {
        // All nodes are checked: the others would wait forever for a majority that has ended.
        nodes.values().forEach(LocalNodeProcess::checkStart);
        for (var node : nodes.entrySet()) {
            if (!node.getValue().isReady()) {
                return Optional.of(
                        "node %d is still starting (see %s)"
                                .formatted(node.getKey(), node.getValue().log()));
            }
        }
        return areServing(client)
                ? Optional.empty()
                : Optional.of("all nodes have started, but not all of them serve yet");
    }

    /// Starts one node again. Does not wait for it.
    void restart(int id) {
        nodes.put(id, LocalNodeProcess.start(config(id), jvmOptions));
    }

    /// Waits until every node that runs is registered and unfenced.
    void awaitServing(WeirClient client, Duration timeout) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        while (!areServing(client)) {
            for (var node : nodes.values()) {
                if (!node.isAlive()) {
                    throw new CommandFailedException(
                            "the node of " + node.config() + " ended: " + node.lastLogLine());
                }
            }
            if (System.nanoTime() - deadlineNs > 0) {
                throw new CommandFailedException(
                        "not every node serves after "
                                + timeout.toSeconds()
                                + " s: see server.log beside "
                                + configs.firstEntry().getValue());
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    /// Makes a topic. A node that hangs for a moment, as on a machine that does too much, may be
    /// fenced for that moment, and then there are too few for the replicas.
    void createTopic(WeirClient client, NewTopic topic, Duration timeout) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                client.admin().createTopic(topic, false);
                return;
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals("INVALID_REPLICATION_FACTOR")
                        || System.nanoTime() - deadlineNs > 0) {
                    throw e;
                }
                awaitServing(client, remaining(deadlineNs));
            }
        }
    }

    private boolean areServing(WeirClient client) {
        try {
            var serving =
                    client.admin().describeCluster().brokers().stream()
                            .filter(broker -> !broker.isFenced())
                            .map(ClusterDescription.Broker::nodeId)
                            .collect(Collectors.toSet());
            return serving.containsAll(nodes.keySet());
        } catch (ClientException e) {
            return false;
        }
    }

    /// kill -9 of every node.
    void killAll() {
        nodes.values().forEach(LocalNodeProcess::signalKill);
        nodes.values().forEach(LocalNodeProcess::kill);
    }

    /// SIGTERM to every node at once, then waits; kill -9 for those that take longer than 20 s.
    void stopAll() {
        nodes.values().forEach(LocalNodeProcess::signalStop);
        nodes.values().forEach(LocalNodeProcess::stop);
    }

    /// The nodes' ids, ascending.
    List<Integer> ids() {
        return List.copyOf(configs.keySet());
    }

    boolean isRunning(int id) {
        var node = nodes.get(id);
        return node != null && node.isAlive();
    }

    LocalNodeProcess node(int id) {
        return Objects.requireNonNull(nodes.get(id), "node " + id);
    }

    Path config(int id) {
        return Objects.requireNonNull(configs.get(id), "node " + id);
    }

    BrokerConfig settings(int id) {
        return Objects.requireNonNull(settings.get(id), "node " + id);
    }

    /// Where a node's clients connect.
    String address(int id) {
        return settings(id).advertisedAddress().toString();
    }

    /// Where a browser finds a node's console; null if it has none.
    static @Nullable String console(BrokerConfig settings) {
        var address = settings.consoleAddress();
        return address == null || !settings.get(BrokerConfigKey.CONSOLE_ENABLE)
                ? null
                : "http://" + address;
    }

    /// All nodes' addresses, separated by commas.
    String bootstrap() {
        return ids().stream().map(this::address).collect(Collectors.joining(","));
    }

    private static Duration remaining(long deadlineNs) {
        return Duration.ofNanos(Math.max(1, deadlineNs - System.nanoTime()));
    }
}
