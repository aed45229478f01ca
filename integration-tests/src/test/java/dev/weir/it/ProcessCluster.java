// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Runs a cluster of real `weir server` processes, set up as an operator would: with a
/// configuration file for each node and `weir format`.
///
/// Not thread-safe.
final class ProcessCluster implements AutoCloseable {

    /// Determines where nodes run and what additional configuration they have.
    interface NodeEnvironment {

        /// Returns the IP address that the node listens on.
        String host(int node);

        /// Returns the words to prepend to the node's `weir server` command.
        List<String> commandPrefix(int node);

        /// Returns additional lines for the node's configuration file.
        String extraConfig(int node);

        /// Returns the binary that the nodes start with.
        default Path binary() {
            return WeirBinary.FILE;
        }

        /// Returns the host name that other nodes use to connect to the node.
        default String peerName(int node) {
            return host(node);
        }
    }

    /// Runs all nodes on the loopback interface.
    static final NodeEnvironment LOOPBACK = new LoopbackEnvironment();

    /// Like [#LOOPBACK], with the binary that the system property `upgrade.from` names, if any.
    static final NodeEnvironment BEFORE_UPGRADE =
            new LoopbackEnvironment() {
                @Override
                public Path binary() {
                    return Path.of(System.getProperty("upgrade.from", WeirBinary.FILE.toString()));
                }
            };

    /// Runs all nodes on the loopback interface. Tests override individual methods.
    static class LoopbackEnvironment implements NodeEnvironment {

        @Override
        public String host(int node) {
            return "127.0.0.1";
        }

        @Override
        public List<String> commandPrefix(int node) {
            return List.of();
        }

        @Override
        public String extraConfig(int node) {
            return "";
        }
    }

    private final Path directory;
    private final NodeEnvironment environment;
    private final TreeMap<Integer, ClusterNodeProcess> nodes = new TreeMap<>();
    private final TreeMap<Integer, Integer> internalPorts = new TreeMap<>();
    private final TreeMap<Integer, Integer> quorumPorts = new TreeMap<>();
    private String clusterId = "";

    private ProcessCluster(Path directory, NodeEnvironment environment) {
        this.directory = directory;
        this.environment = environment;
    }

    /// Formats and starts `size` nodes that are both voters and brokers, and waits until they are
    /// ready.
    static ProcessCluster start(Path directory, int size) {
        return start(directory, size, LOOPBACK);
    }

    static ProcessCluster start(Path directory, int size, NodeEnvironment environment) {
        var cluster = new ProcessCluster(directory, environment);
        try {
            var voters = new ArrayList<String>();
            for (var id = 1; id <= size; id++) {
                voters.add(cluster.addVoter(id));
            }
            for (var node : cluster.nodes.values()) {
                append(node.config(), "quorum.voters=" + String.join(",", voters) + "\n");
            }
            cluster.nodes.values().forEach(ClusterNodeProcess::start);
            cluster.nodes.values().forEach(ClusterNodeProcess::awaitReady);
            return cluster;
        } catch (RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    /// Writes a voter's configuration file and formats its directories.
    ///
    /// @return the entry for `quorum.voters`
    private String addVoter(int id) {
        var node = writeConfig(id);
        var formatted =
                clusterId.isEmpty()
                        ? node.format("--new-cluster")
                        : node.format("--cluster-id", clusterId);
        clusterId = formatted.get("clusterId").getAsString();
        return formatted.get("voter").getAsString();
    }

    /// Formats and starts a broker that is not a voter, and waits until it is ready.
    ClusterNodeProcess addBroker(int id) {
        var node = writeConfig(id);
        node.upgradeBinary();
        var bootstrap =
                internalPorts.entrySet().stream()
                        .filter(entry -> entry.getKey() != id)
                        .map(entry -> environment.host(entry.getKey()) + ":" + entry.getValue())
                        .collect(Collectors.joining(","));
        append(node.config(), "cluster.bootstrap=" + bootstrap + "\n");
        node.format("--cluster-id", clusterId);
        node.start();
        node.awaitReady();
        return node;
    }

    private ClusterNodeProcess writeConfig(int id) {
        var home = directory.resolve("node-" + id);
        var host = environment.host(id);
        var port = FreePorts.next();
        quorumPorts.put(id, FreePorts.next());
        internalPorts.put(id, FreePorts.next());
        var config = home.resolve("weir.properties");
        try {
            Files.createDirectories(home);
            Files.writeString(
                    config,
                    """
                    node.id=%1$d
                    broker.rack=rack-%1$d
                    data.dir=data
                    listen.address=%2$s:%3$d
                    quorum.listen.address=%2$s:%4$d
                    internal.listen.address=%2$s:%5$d
                    %6$s
                    """
                            .formatted(
                                    id,
                                    host,
                                    port,
                                    quorumPorts.get(id),
                                    internalPorts.get(id),
                                    environment.extraConfig(id)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var name = environment.peerName(id);
        if (!name.equals(host)) {
            append(config, "quorum.advertised.address=" + name + ":" + quorumPorts.get(id) + "\n");
            append(
                    config,
                    "internal.advertised.address=" + name + ":" + internalPorts.get(id) + "\n");
        }
        var node =
                new ClusterNodeProcess(
                        id,
                        host,
                        port,
                        config,
                        environment.commandPrefix(id),
                        environment.binary());
        nodes.put(id, node);
        return node;
    }

    /// Appends to a file, which is created if it does not exist.
    static void append(Path file, String text) {
        try {
            Files.writeString(file, text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String clusterId() {
        return clusterId;
    }

    ClusterNodeProcess node(int id) {
        var node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no node " + id);
        }
        return node;
    }

    Collection<ClusterNodeProcess> nodes() {
        return List.copyOf(nodes.values());
    }

    /// Returns the address of a voter's quorum listener.
    String quorumAddress(int id) {
        return environment.host(id) + ":" + quorumPorts.get(id);
    }

    /// Returns the comma-separated client addresses of all nodes.
    String bootstrap() {
        return nodes.values().stream()
                .map(ClusterNodeProcess::address)
                .collect(Collectors.joining(","));
    }

    /// Creates a client that bootstraps from all nodes.
    WeirClient connect() {
        return WeirClient.connect(connection());
    }

    /// Returns a connection configuration that bootstraps from all nodes.
    ConnectionConfig connection() {
        return ConnectionConfig.of(bootstrap());
    }

    /// Runs a client command against this cluster.
    CliRunner.Result run(String... arguments) {
        return CliRunner.run(withBootstrap(arguments));
    }

    String[] withBootstrap(String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", bootstrap()));
        return all.toArray(String[]::new);
    }

    /// Creates a topic with replication factor 3, and waits until all replicas are in sync and
    /// every running node has the topic's metadata.
    void createTopic(WeirClient client, String topic, int partitions) {
        client.admin().createTopic(new NewTopic(topic, partitions, 3, Map.of()), false);
        awaitInSync(client, topic);
        for (var node : nodes.values()) {
            if (node.isAlive()) {
                try (var nodeClient = WeirClient.connect(ConnectionConfig.of(node.address()))) {
                    awaitCluster("node %d has the metadata of topic %s".formatted(node.id(), topic))
                            .until(() -> !partitions(nodeClient, topic).isEmpty());
                }
            }
        }
    }

    /// Creates single-partition topics until the leader of one is, or is not, the active
    /// controller.
    ///
    /// @return the name of that topic
    String createTopicLedBy(WeirClient client, String name, boolean isLedByController) {
        for (var i = 1; i <= 12; i++) {
            var topic = name + "-" + i;
            createTopic(client, topic, 1);
            if ((leader(client, topic, 0) == controller(client)) == isLedByController) {
                return topic;
            }
        }
        throw new AssertionError("none of the created topics has the required leader");
    }

    /// Waits until every replica of a topic is in sync.
    void awaitInSync(WeirClient client, String topic) {
        awaitCluster("all replicas of " + topic + " in sync")
                .until(
                        () ->
                                partitions(client, topic).stream()
                                        .allMatch(
                                                partition ->
                                                        partition.hasLeader()
                                                                && partition.getIsrCount()
                                                                        == partition
                                                                                .getReplicasCount()));
    }

    /// Waits until a controller is active and exactly the running nodes are unfenced.
    void awaitServing(WeirClient client) {
        var alive =
                nodes.values().stream()
                        .filter(ClusterNodeProcess::isAlive)
                        .map(ClusterNodeProcess::id);
        var expected = alive.collect(Collectors.toSet());
        awaitCluster("nodes " + expected + " unfenced")
                .until(
                        () -> {
                            var cluster = client.admin().describeCluster();
                            return cluster.hasControllerId()
                                    && cluster.getBrokersList().stream()
                                            .filter(broker -> !broker.getFenced())
                                            .map(BrokerDescription::getNodeId)
                                            .collect(Collectors.toSet())
                                            .equals(expected);
                        });
    }

    static List<PartitionDescription> partitions(WeirClient client, String topic) {
        return client.admin().describeTopic(topic).getTopic().getPartitionsList();
    }

    /// Waits until the partition has a leader and returns its node id.
    int leader(WeirClient client, String topic, int partition) {
        var leader = new OptionalInt[] {OptionalInt.empty()};
        awaitCluster("a leader of " + topic)
                .until(
                        () -> {
                            leader[0] =
                                    AdminResults.leader(partitions(client, topic).get(partition));
                            return leader[0].isPresent();
                        });
        return leader[0].getAsInt();
    }

    /// Waits until a controller is active and returns its node id.
    int controller(WeirClient client) {
        var controller = new OptionalInt[] {OptionalInt.empty()};
        awaitCluster("an active controller")
                .until(
                        () -> {
                            controller[0] =
                                    AdminResults.controllerId(client.admin().describeCluster());
                            return controller[0].isPresent();
                        });
        return controller[0].getAsInt();
    }

    /// Starts a node that has exited and waits until it is ready.
    void restart(int id) {
        node(id).start();
        node(id).awaitReady();
    }

    /// Sends SIGTERM to all nodes and then waits for them to exit.
    void terminateAll() {
        nodes.values().forEach(ClusterNodeProcess::signalTerminate);
        nodes.values().forEach(ClusterNodeProcess::awaitExit);
    }

    @Override
    public void close() {
        for (var node : nodes.values()) {
            if (node.isAlive()) {
                node.kill();
            }
        }
    }
}
