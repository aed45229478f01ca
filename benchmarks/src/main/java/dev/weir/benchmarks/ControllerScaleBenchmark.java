// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.reassignment.core.ClusterUsage;
import dev.weir.broker.operations.reassignment.core.NodeUsage;
import dev.weir.broker.operations.reassignment.core.ReassignmentPlanner;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.LeaderBalanceConfig;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.controller.core.ControllerCommand.TopicRef;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.metadata.record.PartitionState;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures the controller, the metadata image and the reassignment planner on a
/// [SimulatedCluster], and prints one line per operation. Fails if an operation has a wrong result.
///
/// Usage: `ControllerScaleBenchmark [BROKERS TOPICS PARTITIONS_PER_TOPIC]`, with at least three
/// brokers. The default is 100 brokers and 10,000 topics of 50 partitions, which needs a heap of
/// 1.5 GB. Every partition has three replicas, and about 150 partitions on each broker receive
/// writes.
public final class ControllerScaleBenchmark {
    private static final int VICTIM = 1;
    private static final int WRITTEN_PER_BROKER = 150;
    private static final long DISK_BYTES = 100L << 40;

    private final SimulatedCluster cluster = new SimulatedCluster();

    private ControllerScaleBenchmark() {}

    public static void main(String[] args) throws IOException {
        var sizes =
                args.length == 0
                        ? List.of(100, 10_000, 50)
                        : Stream.of(args).map(Integer::valueOf).toList();
        var benchmark = new ControllerScaleBenchmark();
        benchmark.create(sizes.get(0), sizes.get(1), sizes.get(2));
        benchmark.failAndRestartBroker();
        benchmark.snapshot();
        benchmark.addBroker(sizes.get(0) + 1);
    }

    private void create(int brokers, int topics, int partitions) throws IOException {
        cluster.electController();
        IntStream.rangeClosed(1, brokers).forEach(cluster::start);
        measure("create all topics", () -> createTopics("topic-", topics, partitions));
        System.gc();
        var runtime = Runtime.getRuntime();
        System.out.printf(
                "%d partitions take %d MB of heap%n",
                topics().partitionCount(),
                (runtime.totalMemory() - runtime.freeMemory()) / 1_000_000);
        measure("create 300 more topics of 3 partitions", () -> createTopics("more-", 300, 3));
        var deletions =
                IntStream.range(0, 300)
                        .<ControllerCommand>mapToObj(
                                i ->
                                        new ControllerCommand.DeleteTopic(
                                                new TopicRef.ByName("more-" + i)))
                        .toList();
        measure("delete those topics", () -> cluster.executeAll(deletions, deletions.size()));
    }

    private void createTopics(String prefix, int count, int partitions) {
        var commands = new ArrayList<ControllerCommand>();
        for (int i = 0; i < count; i++) {
            commands.add(
                    new ControllerCommand.CreateTopic(
                            cluster.randomId(),
                            prefix + i,
                            OptionalInt.of(partitions),
                            OptionalInt.of(3),
                            new TreeMap<>(Map.of("retention.ms", "86400000")),
                            false,
                            false));
        }
        cluster.executeAll(commands, ControllerCommand.Combined.MAX_PARTS);
    }

    private void failAndRestartBroker() throws IOException {
        var random = new Random(1);
        long replicas = topics().counts().replicas().of(VICTIM);
        int oneIn = (int) Math.max(1, replicas / WRITTEN_PER_BROKER);
        var written = topics().findPartitions(_ -> random.nextInt(oneIn) == 0);
        written.forEach(cluster::write);
        measure("activate a new controller", cluster::electController);
        measure("broker failure, written partitions", () -> cluster.kill(VICTIM));
        check(
                written.stream().noneMatch(id -> state(id).isr().contains(VICTIM)),
                "a written partition waits for the failed broker");
        measure("broker failure, other partitions", () -> cluster.advance(500));
        check(topics().counts().inSync().of(VICTIM) == 0, "the failed broker is still in an ISR");
        measure("register the restarted broker", () -> cluster.start(VICTIM));
        var byLeader =
                topics().findPartitions(PartitionState::isUnderReplicated).stream()
                        .map(cluster::expandIsr)
                        .collect(Collectors.groupingBy(ControllerCommand::sender));
        int maxParts = LifecycleSettings.DEFAULT.maxInFlightRequests();
        measure(
                "add it to all ISRs",
                () ->
                        byLeader.values()
                                .forEach(commands -> cluster.executeAll(commands, maxParts)));
        long intervalMs = LeaderBalanceConfig.imbalanceCheckMs(cluster.image().configs());
        measure(
                "return its leaderships",
                () -> {
                    cluster.advance(intervalMs);
                    long offset;
                    do {
                        offset = cluster.image().offset();
                        cluster.advance(250);
                    } while (cluster.image().offset() > offset);
                });
        check(topics().counts().leaders().of(VICTIM) > 0, "the restarted broker leads nothing");
        measure("check the balanced leaders", () -> cluster.advance(intervalMs));
    }

    private void snapshot() throws IOException {
        var out = new ByteArrayOutputStream(topics().partitionCount() * 100);
        measure("encode a snapshot", () -> ImageSnapshotCodec.write(cluster.image(), out));
        System.out.printf("the snapshot has %d kB%n", out.size() / 1_000);
        var in = new ByteArrayInputStream(out.toByteArray());
        measure(
                "load the snapshot",
                () ->
                        check(
                                ImageSnapshotCodec.read(in)
                                        .topics()
                                        .counts()
                                        .equals(topics().counts()),
                                "the snapshot has other totals"));
    }

    private void addBroker(int nodeId) throws IOException {
        cluster.start(nodeId);
        var usage = usage();
        var targets = new TreeMap<TopicIdPartition, List<Integer>>();
        measure(
                "plan the balance for a new broker",
                () -> targets.putAll(ReassignmentPlanner.balance(usage).targets()));
        measure(
                "store its " + targets.size() + " reassignments",
                () -> {
                    while (!targets.isEmpty()) {
                        var part = new TreeMap<TopicIdPartition, List<Integer>>();
                        while (!targets.isEmpty()
                                && part.size() < AlterReassignments.MAX_PARTITIONS) {
                            var next = targets.pollFirstEntry();
                            part.put(next.getKey(), next.getValue());
                        }
                        cluster.execute(new AlterReassignments(part, false));
                    }
                });
        measure(
                "complete 20 of them, one at a time",
                () -> {
                    for (int i = 0; i < 20; i++) {
                        topics().reassigning().stream()
                                .filter(id -> !state(id).addedReplicas().isEmpty())
                                .findFirst()
                                .map(cluster::expandIsr)
                                .ifPresent(cluster::execute);
                    }
                });
    }

    /// Gives each partition a random size of up to 1 GB, which its leader reports.
    private ClusterUsage usage() {
        var random = new Random(1);
        var replicas = new HashMap<Integer, Map<TopicIdPartition, NodeUsage.Replica>>();
        for (var id : topics().findPartitions(_ -> true)) {
            replicas.computeIfAbsent(state(id).leader().orElseThrow(), _ -> new HashMap<>())
                    .put(id, new NodeUsage.Replica(random.nextInt(1_000_000_000), 0, false, false));
        }
        var nodes = new HashMap<Integer, NodeUsage>();
        for (int node : cluster.image().brokers().byId().keySet()) {
            var disk =
                    new NodeUsage.Disk(
                            SimulatedCluster.directory(node), "/data", DISK_BYTES, DISK_BYTES / 2);
            nodes.put(node, new NodeUsage(List.of(disk), replicas.getOrDefault(node, Map.of())));
        }
        return new ClusterUsage(cluster.image(), nodes, Map.of(), Visibility.ALL);
    }

    private interface Step {
        void run() throws IOException;
    }

    private void measure(String name, Step step) throws IOException {
        long offset = cluster.image().offset();
        cluster.takeLongestEventNs();
        long startNs = System.nanoTime();
        step.run();
        System.out.printf(
                "%-42s %6d ms, %4d batches, longest controller event %4d ms%n",
                name,
                (System.nanoTime() - startNs) / 1_000_000,
                cluster.image().offset() - offset,
                cluster.takeLongestEventNs() / 1_000_000);
    }

    private TopicsImage topics() {
        return cluster.image().topics();
    }

    private PartitionState state(TopicIdPartition id) {
        return topics().partition(id).orElseThrow();
    }

    private static void check(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }
}
