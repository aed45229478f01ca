// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.HealthStatus;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.LeaderRouting;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.ClientHistoryChecker.Invariant;
import dev.weir.record.Compression;

import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.awaitility.core.ConditionTimeoutException;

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

/// Runs a three-node cluster for fault injection tests. Each node has its own network namespace and
/// disk, and a [VerifiableWorkload] of Kafka and Weir clients uses the same partitions. A test
/// injects and repairs faults and then calls [#finish].
///
/// Requires root. Several harnesses can run at the same time. Not thread-safe.
final class ChaosHarness implements AutoCloseable {

    private static final String TOPIC = "storm";
    private static final int PARTITIONS = 4;
    private static final int NODES = 3;

    /// The timeout of every wait. It is meant to detect a cluster that never recovers, not a slow
    /// one.
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /// 50 records a second for each of the five producers.
    private static final VerifiableWorkload.Pace PACE =
            new VerifiableWorkload.Pace(4, Duration.ofMillis(80), TIMEOUT);

    private final String name;
    private final Path directory;
    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final NamespaceNetwork network;
    private final PowerLossEnvironment machines;
    private final ProcessCluster cluster;
    private final WeirClient client;
    private final VerifiableWorkload load;
    private final String topicId;
    private final Set<Integer> stoppedNodes = new HashSet<>();
    private final List<ChaosFault> activeNetworkFaults = new ArrayList<>();
    private int faults;

    /// Starts the cluster and the workload, and returns when every partition accepts writes.
    ///
    /// @param name identifies the run in its output
    ChaosHarness(String name, Path directory) throws IOException {
        this.name = name;
        this.directory = Files.createDirectories(directory);
        try {
            network = NamespaceNetwork.create(NODES);
            closers.push(network::close);
            machines = PowerLossEnvironment.create(directory, NODES);
            closers.push(machines::close);
            cluster =
                    ProcessCluster.start(
                            directory, NODES, new CombinedEnvironment(network, machines));
            closers.push(cluster::close);
            client = cluster.connect();
            closers.push(client::close);
            topicId = createTopic();
            load = new VerifiableWorkload(TOPIC, PARTITIONS, cluster.connection(), PACE);
            closers.push(load::close);
            addClients();
            awaitWrites();
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private record CombinedEnvironment(NamespaceNetwork network, PowerLossEnvironment machines)
            implements ProcessCluster.NodeEnvironment {

        @Override
        public String host(int node) {
            return network.host(node);
        }

        @Override
        public List<String> commandPrefix(int node) {
            return Stream.concat(
                            network.commandPrefix(node).stream(),
                            machines.commandPrefix(node).stream())
                    .toList();
        }

        @Override
        public String extraConfig(int node) {
            return network.extraConfig(node);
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
                        id[0] =
                                AdminResults.hex(
                                        client.admin().describeTopic(TOPIC).getTopic().getId());
                    } catch (ClientException.Rejected _) {
                        id[0] =
                                AdminResults.hex(
                                        client.admin()
                                                .createTopic(topic, false)
                                                .getTopic()
                                                .getId());
                    }
                    return true;
                });
        awaitGreen();
        return id[0].replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
    }

    private void addClients() {
        var kafka = KafkaWorkloadClient.of(cluster.bootstrap()).with("request.timeout.ms", 10_000);
        var direct = WeirWorkloadClient.connect(cluster.connection(), Compression.NONE);
        var forwarded =
                WeirWorkloadClient.connect(
                        cluster.connection().withRouting(LeaderRouting.VIA_BOOTSTRAP),
                        Compression.ZSTD);
        for (var codec : List.of("none", "lz4", "zstd")) {
            load.addProducer(kafka.with("compression.type", codec));
        }
        load.addProducer(direct);
        load.addProducer(forwarded);
        load.addReader(kafka);
        load.addReader(direct.inRack("rack-2"));

        // Members leave and rejoin at different intervals, so rebalances coincide with faults.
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
    void inject(ChaosFault fault) {
        assertNodesRun();
        log("inject " + fault);
        faults++;
        var nodes = fault.nodes().stream().map(cluster::node).toList();
        switch (fault.kind()) {
            case KILL -> nodes.forEach(ClusterNodeProcess::signalKill);
            case TERMINATE -> nodes.forEach(ClusterNodeProcess::signalTerminate);
            case PAUSE -> nodes.forEach(ClusterNodeProcess::pause);
            case POWER_LOSS -> machines.cutPower(nodes, false);
            case ISOLATE, PARTITION_LINK, PARTITION_ONE_WAY, PARTITION_CLIENTS -> {
                activeNetworkFaults.add(fault);
                dropPackets(fault);
            }
        }
        if (fault.kind().affectsProcesses()) {
            stoppedNodes.addAll(fault.nodes());
        }
    }

    private void dropPackets(ChaosFault fault) {
        var ids = fault.nodes();
        switch (fault.kind()) {
            case ISOLATE -> {
                for (var id : ids) {
                    cluster.nodes().stream()
                            .filter(other -> other.id() != id)
                            .forEach(other -> network.dropBoth(id, other.id()));
                }
            }
            case PARTITION_LINK -> network.dropBoth(ids.get(0), ids.get(1));
            case PARTITION_ONE_WAY -> {
                for (var i = 1; i < ids.size(); i++) {
                    network.drop(ids.get(i - 1), ids.get(i));
                }
            }
            case PARTITION_CLIENTS ->
                    ids.forEach(id -> network.dropBoth(NamespaceNetwork.CLIENT, id));
            default -> throw new IllegalArgumentException(fault + " is not a network fault");
        }
    }

    /// Ends a fault. Does not wait until restarted nodes are ready.
    void repair(ChaosFault fault) {
        var nodes = fault.nodes().stream().map(cluster::node).toList();
        switch (fault.kind()) {
            case KILL, TERMINATE -> {
                await(fault + " exit", () -> nodes.stream().noneMatch(ClusterNodeProcess::isAlive));
                nodes.forEach(ClusterNodeProcess::start);
            }
            case PAUSE -> nodes.forEach(ClusterNodeProcess::resume);
            case POWER_LOSS -> {
                machines.restorePower(nodes);
                nodes.forEach(ClusterNodeProcess::start);
            }
            case ISOLATE, PARTITION_LINK, PARTITION_ONE_WAY, PARTITION_CLIENTS -> {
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

    /// Waits for `duration` with the current faults in place.
    void hold(Duration duration) {
        var endNs = System.nanoTime() + duration.toNanos();
        await("the end of " + duration, () -> System.nanoTime() - endNs >= 0);
    }

    /// Waits until every partition has acknowledged another record. Replicas may still be behind.
    void awaitWrites() {
        var nowNs = System.nanoTime();
        await(
                "every partition accepts writes",
                () -> load.hasEveryPartitionAcknowledgedSince(nowNs));
        log("every partition accepts writes; " + load.acknowledged() + " acknowledged");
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
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(e.getMessage() + "; the last health was " + last[0], e);
        }
    }

    /// Stops the workload and the cluster, prints a summary line, and asserts every guarantee. All
    /// faults must have been repaired.
    VerifiableWorkload.Result finish() {
        awaitWrites();
        var result = load.stop();
        var replicaViolations = new ArrayList<String>();
        var replicas = "not compared";
        try {
            awaitGreen();
            cluster.nodes().forEach(node -> stoppedNodes.add(node.id()));
            cluster.nodes().forEach(ClusterNodeProcess::signalTerminate);
            await(
                    "all nodes exit",
                    () -> cluster.nodes().stream().noneMatch(ClusterNodeProcess::isAlive));
            replicaViolations.addAll(compareReplicas(result.history()));
            replicas = replicaViolations.isEmpty() ? "same" : "DIFFERENT";
        } finally {
            System.out.println(summary(result, replicas));
        }
        result.assertNoViolations();
        assertThat(replicaViolations).as("differences between replicas").isEmpty();
        return result;
    }

    private List<String> compareReplicas(ClientHistory history) {
        var violations = new ArrayList<String>();
        history.stored()
                .forEach(
                        (partition, records) -> {
                            var replicas =
                                    new HashMap<Integer, ReplicaConsistencyChecker.Replica>();
                            for (var node : cluster.nodes()) {
                                var log = topicId + "-" + partition.partition();
                                replicas.put(
                                        node.id(),
                                        ReplicaConsistencyChecker.read(
                                                node.dataDir().resolve(log)));
                            }
                            var end = records.isEmpty() ? 0 : records.getLast().offset() + 1;
                            ReplicaConsistencyChecker.check(replicas, end)
                                    .forEach(text -> violations.add(partition + ": " + text));
                        });
        return violations;
    }

    private String summary(VerifiableWorkload.Result result, String replicas) {
        var health = result.healthSamples();
        return String.join(
                " ",
                "storm " + name + ":",
                "faults=" + faults,
                "acknowledged=" + load.acknowledged(),
                "lost="
                        + count(
                                result,
                                Invariant.NO_ACKNOWLEDGED_LOSS,
                                Invariant.ACKNOWLEDGED_RECORDS_UNCHANGED),
                "duplicated=" + count(result, Invariant.NO_DUPLICATE),
                "reordered=" + count(result, Invariant.PRODUCER_ORDER, Invariant.REAL_TIME_ORDER),
                "violations=" + result.violations().size(),
                "clientErrors=" + result.errors().size(),
                "assignments=" + result.history().assignments().size(),
                "replicas=" + replicas,
                "longestGapMs=" + load.takeLongestPartitionGapMs(),
                "health[green=" + health.green(),
                "notGreen=" + health.notGreen(),
                "unanswered=" + health.unanswered(),
                "duringOutages=" + health.duringOutages(),
                "violations=" + result.healthViolations().size() + "]");
    }

    private static long count(VerifiableWorkload.Result result, Invariant... rules) {
        return result.violations().stream()
                .filter(v -> List.of(rules).contains(v.invariant()))
                .count();
    }

    private void await(String description, BooleanSupplier condition) {
        awaitCluster(description)
                .atMost(TIMEOUT)
                .until(
                        () -> {
                            assertNodesRun();
                            return condition.getAsBoolean();
                        });
    }

    private void assertNodesRun() {
        for (var node : cluster.nodes()) {
            if (!node.isAlive() && !stoppedNodes.contains(node.id())) {
                throw new AssertionError(
                        "node " + node.id() + " exited unexpectedly: " + node.logTail());
            }
        }
    }

    /// Appends a line to `faults.log`, next to the node directories.
    private void log(String event) {
        ProcessCluster.append(
                directory.resolve("faults.log"), LocalTime.now() + " " + event + "\n");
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
