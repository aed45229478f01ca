// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.HealthStatus;
import dev.weir.client.ClientException;
import dev.weir.client.LeaderRouting;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.HistoryChecker.Rule;
import dev.weir.record.Compression;

import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Three nodes, each with its own network namespace and disk, under a [Load] of Kafka's and Weir's
/// clients on the same partitions. A test injects and repairs faults and then calls [#finish].
///
/// Needs root. Several storms can run at the same time. Not thread-safe.
final class Storm implements AutoCloseable {

    private static final String TOPIC = "storm";
    private static final int PARTITIONS = 4;
    private static final int NODES = 3;

    /// Limits every wait. It detects a cluster that never recovers, not one that is slow.
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /// 50 records a second for each of the five producers.
    private static final Load.Pace PACE = new Load.Pace(4, Duration.ofMillis(80), TIMEOUT);

    private final String name;
    private final Path directory;
    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final Network network;
    private final Machines machines;
    private final Cluster cluster;
    private final WeirClient client;
    private final Load load;
    private final String topicId;
    private final Set<Integer> stoppedNodes = new HashSet<>();
    private final List<StormFault> activeNetworkFaults = new ArrayList<>();
    private int faults;

    /// Starts the cluster and the load, and returns when every partition takes writes.
    ///
    /// @param name identifies the run in its output
    Storm(String name, Path directory) throws IOException {
        this.name = name;
        this.directory = Files.createDirectories(directory);
        try {
            network = Network.create(NODES);
            closers.push(network::close);
            machines = Machines.create(directory, NODES);
            closers.push(machines::close);
            cluster = Cluster.start(directory, NODES, new Hosts(network, machines));
            closers.push(cluster::close);
            client = cluster.connect();
            closers.push(client::close);
            topicId = createTopic();
            load = new Load(TOPIC, PARTITIONS, cluster.connection(), PACE);
            closers.push(load::close);
            addClients();
            awaitWrites();
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private record Hosts(Network network, Machines machines) implements Cluster.Place {

        @Override
        public String host(int node) {
            return network.host(node);
        }

        @Override
        public List<String> prefix(int node) {
            return Stream.concat(network.prefix(node).stream(), machines.prefix(node).stream())
                    .toList();
        }

        @Override
        public String lines(int node) {
            return network.lines(node);
        }
    }

    /// Returns the topic's id as it appears in the names of directories.
    private String createTopic() {
        var topic = new NewTopic(TOPIC, PARTITIONS, NODES, Map.of("segment.bytes", "1048576"));
        var id = new String[1];
        await(
                "the topic exists",
                () -> {
                    try {
                        id[0] = client.admin().describeTopic(TOPIC).id();
                    } catch (ClientException.Refused _) {
                        id[0] = client.admin().createTopic(topic, false).id();
                    }
                    return true;
                });
        awaitGreen();
        return id[0].replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
    }

    private void addClients() {
        var kafka = KafkaLoadClient.of(cluster.bootstrap()).with("request.timeout.ms", 10_000);
        var direct = WeirLoadClient.connect(cluster.connection(), Compression.NONE);
        var forwarded =
                WeirLoadClient.connect(
                        cluster.connection().withRouting(LeaderRouting.VIA_BOOTSTRAP),
                        Compression.ZSTD);
        for (var codec : List.of("none", "lz4", "zstd")) {
            load.addProducer(kafka.with("compression.type", codec));
        }
        load.addProducer(direct);
        load.addProducer(forwarded);
        load.addReader(kafka);
        load.addReader(direct.inRack("rack-2"));

        // Members come and go at different intervals, so rebalances coincide with faults.
        var classic =
                kafka.with("group.protocol", "classic")
                        .with("session.timeout.ms", 15_000)
                        .with("max.poll.interval.ms", 60_000)
                        .with(
                                "partition.assignment.strategy",
                                CooperativeStickyAssignor.class.getName());
        load.addMember(classic, "classic", Duration.ofDays(1));
        load.addMember(classic, "classic", Duration.ofSeconds(23));
        load.addMember(kafka.with("group.protocol", "consumer"), "mixed", Duration.ofSeconds(41));
        load.addMember(direct, "mixed", Duration.ofDays(1));
        load.addMember(forwarded, "mixed", Duration.ofSeconds(17));
    }

    /// Returns the leader of the first partition.
    int leader() {
        return cluster.leader(client, TOPIC, 0);
    }

    int controller() {
        return cluster.controller(client);
    }

    /// Injects a fault. A node must not have two faults at once that both affect its process.
    void inject(StormFault fault) {
        assertNodesRun();
        log("inject " + fault);
        faults++;
        var nodes = fault.nodes().stream().map(cluster::node).toList();
        switch (fault.kind()) {
            case KILL -> nodes.forEach(ClusterNode::signalKill);
            case TERMINATE -> nodes.forEach(ClusterNode::signalTerminate);
            case PAUSE -> nodes.forEach(ClusterNode::pause);
            case POWER_LOSS -> machines.cut(nodes, false);
            case ISOLATE, CUT_LINK, CUT_ONE_WAY, CUT_CLIENTS -> {
                activeNetworkFaults.add(fault);
                dropPackets(fault);
            }
        }
        if (fault.kind().affectsProcesses()) {
            stoppedNodes.addAll(fault.nodes());
        }
    }

    private void dropPackets(StormFault fault) {
        var ids = fault.nodes();
        switch (fault.kind()) {
            case ISOLATE -> {
                for (var id : ids) {
                    cluster.nodes().stream()
                            .filter(other -> other.id() != id)
                            .forEach(other -> network.dropBoth(id, other.id()));
                }
            }
            case CUT_LINK -> network.dropBoth(ids.get(0), ids.get(1));
            case CUT_ONE_WAY -> {
                for (var i = 1; i < ids.size(); i++) {
                    network.drop(ids.get(i - 1), ids.get(i));
                }
            }
            case CUT_CLIENTS -> ids.forEach(id -> network.dropBoth(Network.CLIENT, id));
            default -> throw new IllegalArgumentException(fault + " is not a network fault");
        }
    }

    /// Ends a fault. Does not wait until restarted nodes serve.
    void repair(StormFault fault) {
        var nodes = fault.nodes().stream().map(cluster::node).toList();
        switch (fault.kind()) {
            case KILL, TERMINATE -> {
                await(fault + " exit", () -> nodes.stream().noneMatch(ClusterNode::isAlive));
                nodes.forEach(ClusterNode::start);
            }
            case PAUSE -> nodes.forEach(ClusterNode::resume);
            case POWER_LOSS -> {
                machines.comeBack(nodes);
                nodes.forEach(ClusterNode::start);
            }
            case ISOLATE, CUT_LINK, CUT_ONE_WAY, CUT_CLIENTS -> {
                activeNetworkFaults.remove(fault);
                network.heal();
                activeNetworkFaults.forEach(this::dropPackets);
            }
        }
        if (fault.kind().affectsProcesses()) {
            fault.nodes().forEach(stoppedNodes::remove);
        }
        log("repair " + fault);
    }

    /// Lets the current faults last for this long.
    void hold(Duration duration) {
        var endNs = System.nanoTime() + duration.toNanos();
        await("the end of " + duration, () -> System.nanoTime() - endNs >= 0);
    }

    /// Waits until every partition has acknowledged another record. Replicas may still be behind.
    void awaitWrites() {
        var nowNs = System.nanoTime();
        await("every partition takes writes", () -> load.hasEveryPartitionAcknowledgedSince(nowNs));
        log("every partition takes writes; " + load.acknowledged() + " acknowledged");
    }

    private void awaitGreen() {
        var last = new Object[] {"no response"};
        try {
            await(
                    "green health",
                    () -> {
                        var response = client.admin().explainCluster();
                        last[0] = response;
                        return response.getStatus() == HealthStatus.HEALTH_STATUS_HEALTHY;
                    });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; the last health was " + last[0], e);
        }
    }

    /// Stops the load and the cluster, prints a summary line, and asserts every guarantee. All
    /// faults must have been repaired.
    Load.Result finish() {
        awaitWrites();
        var result = load.stop();
        var replicaViolations = new ArrayList<String>();
        var replicas = "not compared";
        try {
            awaitGreen();
            cluster.nodes().forEach(node -> stoppedNodes.add(node.id()));
            cluster.nodes().forEach(ClusterNode::signalTerminate);
            await("all nodes exit", () -> cluster.nodes().stream().noneMatch(ClusterNode::isAlive));
            replicaViolations.addAll(compareReplicas(result.history()));
            replicas = replicaViolations.isEmpty() ? "same" : "DIFFERENT";
        } finally {
            System.out.println(summary(result, replicas));
        }
        result.assertNoViolations();
        assertThat(replicaViolations).as("differences between replicas").isEmpty();
        return result;
    }

    private List<String> compareReplicas(History history) {
        var violations = new ArrayList<String>();
        history.stored()
                .forEach(
                        (partition, records) -> {
                            var replicas = new HashMap<Integer, ReplicaChecker.Replica>();
                            for (var node : cluster.nodes()) {
                                var log = topicId + "-" + partition.partition();
                                replicas.put(
                                        node.id(),
                                        ReplicaChecker.read(node.dataDir().resolve(log)));
                            }
                            var end = records.isEmpty() ? 0 : records.getLast().offset() + 1;
                            ReplicaChecker.check(replicas, end)
                                    .forEach(text -> violations.add(partition + ": " + text));
                        });
        return violations;
    }

    private String summary(Load.Result result, String replicas) {
        var health = result.healthSamples();
        return String.join(
                " ",
                "storm " + name + ":",
                "faults=" + faults,
                "acknowledged=" + load.acknowledged(),
                "lost="
                        + count(
                                result,
                                Rule.NOTHING_ACKNOWLEDGED_IS_LOST,
                                Rule.NOTHING_ACKNOWLEDGED_CHANGES),
                "duplicated=" + count(result, Rule.NO_DUPLICATE),
                "reordered=" + count(result, Rule.ORDER_OF_A_PRODUCER, Rule.ORDER_IN_TIME),
                "violations=" + result.violations().size(),
                "clientErrors=" + result.errors().size(),
                "assignments=" + result.history().assignments().size(),
                "replicas=" + replicas,
                "longestGapMs=" + load.takeLongestGapOfOneMs(),
                "health[green=" + health.green(),
                "notGreen=" + health.notGreen(),
                "unanswered=" + health.unanswered(),
                "duringOutages=" + health.duringOutages(),
                "violations=" + result.healthViolations().size() + "]");
    }

    private static long count(Load.Result result, Rule... rules) {
        return result.violations().stream().filter(v -> List.of(rules).contains(v.rule())).count();
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(
                what,
                TIMEOUT,
                () -> {
                    assertNodesRun();
                    return condition.getAsBoolean();
                });
    }

    private void assertNodesRun() {
        for (var node : cluster.nodes()) {
            if (!node.isAlive() && !stoppedNodes.contains(node.id())) {
                throw new AssertionError(
                        "node " + node.id() + " exited by itself: " + node.logTail());
            }
        }
    }

    /// Appends to `faults.log`, beside the directories of the nodes.
    private void log(String event) {
        Cluster.append(directory.resolve("faults.log"), LocalTime.now() + " " + event + "\n");
    }

    @Override
    public void close() {
        if (!closers.isEmpty()) {
            try {
                closers.pop().run();
            } finally {
                close();
            }
        }
    }
}
