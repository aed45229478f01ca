// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.IgnoredSettings;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/// Starts, stops and monitors a cluster on this machine, with each node in its own child process.
///
/// Thread-safe.
public final class LocalCluster {

    /// The heap of each node. It is small because several nodes share a developer's machine.
    private static final String MULTI_NODE_HEAP = "256m";

    private static final String SINGLE_NODE_HEAP = "512m";
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final TreeMap<Integer, BrokerConfig> settings = new TreeMap<>();
    private final TreeMap<Integer, Path> configs = new TreeMap<>();
    private final ConcurrentSkipListMap<Integer, LocalNodeProcess> nodes =
            new ConcurrentSkipListMap<>();
    private final List<String> jvmOptions = new ArrayList<>();

    /// Loads the configurations without starting any node.
    ///
    /// @param files the nodes' configuration files
    /// @param jvmOptions additional options for each node's JVM
    public LocalCluster(List<Path> files, List<String> jvmOptions) {
        for (var file : files) {
            var config = BrokerConfig.load(file);
            settings.put(config.nodeId(), config);
            configs.put(config.nodeId(), file);
        }
        var defaultHeap = files.size() == 1 ? SINGLE_NODE_HEAP : MULTI_NODE_HEAP;
        this.jvmOptions.addAll(SelfLauncher.heapOptions(System.getenv(), defaultHeap));
        this.jvmOptions.addAll(jvmOptions);
    }

    /// Starts all nodes together, because no node has a quorum alone. Waits without a timeout until
    /// all are unfenced.
    ///
    /// @param err receives warnings about ignored variables, and progress lines if the start is
    ///   slow
    /// @param environment the variables of the process, without those that the caller has applied
    /// @throws CommandFailedException if a port is in use or a node exits; the other nodes keep
    ///   running
    public void start(PrintWriter err, Map<String, String> environment) {
        IgnoredSettings.ofLocalCluster(environment)
                .forEach(ignored -> err.println("warning: " + ignored.message()));
        settings.values().forEach(DevClusterDirectory::checkPortsAreFree);
        configs.keySet().forEach(this::restart);
        try (var client = WeirClient.connect(bootstrap())) {
            new ClusterStartupWaiter(err, System::nanoTime).await(() -> pendingStart(client));
        }
    }

    private Optional<String> pendingStart(WeirClient client) {
        // Check all nodes: if a majority has exited, the others would wait forever.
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
                : Optional.of("all nodes have started, but some are not serving requests yet");
    }

    /// Starts or restarts one node without waiting for it to become ready.
    public void restart(int id) {
        // Only one process can open the port of an agent.
        nodes.put(id, LocalNodeProcess.start(config(id), jvmOptions, id == configs.firstKey()));
    }

    /// Waits until every started node is registered and unfenced.
    public void awaitServing(WeirClient client, Duration timeout) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        while (!areServing(client)) {
            for (var node : nodes.values()) {
                if (!node.isAlive()) {
                    throw new CommandFailedException(
                            "the node configured by "
                                    + node.config()
                                    + " exited: "
                                    + node.lastLogLine());
                }
            }
            if (System.nanoTime() - deadlineNs > 0) {
                throw new CommandFailedException(
                        "some nodes are still not serving after "
                                + timeout.toSeconds()
                                + " s: see server.log next to "
                                + configs.firstEntry().getValue());
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    /// Creates a topic, retrying while there are too few brokers for its replication factor. On an
    /// overloaded machine, a node can be fenced briefly.
    public void createTopic(WeirClient client, NewTopic topic, Duration timeout) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                client.admin().createTopic(topic, false);
                return;
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals(ErrorReasons.INVALID_REPLICATION_FACTOR)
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
                    client.admin().describeCluster().getBrokersList().stream()
                            .filter(broker -> !broker.getFenced())
                            .map(BrokerDescription::getNodeId)
                            .collect(Collectors.toSet());
            return serving.containsAll(nodes.keySet());
        } catch (ClientException e) {
            return false;
        }
    }

    /// Kills every node with SIGKILL and waits for the processes to exit.
    public void killAll() {
        nodes.values().forEach(LocalNodeProcess::signalKill);
        nodes.values().forEach(LocalNodeProcess::kill);
    }

    /// Sends SIGTERM to all nodes and waits for them. Kills any that takes longer than 20 s.
    void stopAll() {
        nodes.values().forEach(LocalNodeProcess::signalStop);
        nodes.values().forEach(LocalNodeProcess::stop);
    }

    /// Returns the node ids in ascending order.
    List<Integer> ids() {
        return List.copyOf(configs.keySet());
    }

    boolean isRunning(int id) {
        var node = nodes.get(id);
        return node != null && node.isAlive();
    }

    public LocalNodeProcess node(int id) {
        return Objects.requireNonNull(nodes.get(id), "node " + id);
    }

    public Path config(int id) {
        return Objects.requireNonNull(configs.get(id), "node " + id);
    }

    BrokerConfig settings(int id) {
        return Objects.requireNonNull(settings.get(id), "node " + id);
    }

    /// Returns a node's advertised client address.
    String address(int id) {
        return settings(id).advertisedAddress().toString();
    }

    /// Returns the URL of a node's web console, or null if it is disabled.
    static @Nullable String console(BrokerConfig settings) {
        var address = settings.consoleAddress();
        return address == null || !settings.get(BrokerConfigKey.CONSOLE_ENABLE)
                ? null
                : "http://" + address;
    }

    /// Returns the address at which this machine reaches a node's client port. The advertised
    /// address may work only from outside a container.
    String localAddress(int id) {
        var listen = settings(id).listenAddress();
        return listen.isWildcard() ? "127.0.0.1:" + listen.port() : listen.toString();
    }

    /// Returns the local addresses of all nodes, separated by commas.
    public String bootstrap() {
        return ids().stream().map(this::localAddress).collect(Collectors.joining(","));
    }

    private static Duration remaining(long deadlineNs) {
        return Duration.ofNanos(Math.max(1, deadlineNs - System.nanoTime()));
    }
}
