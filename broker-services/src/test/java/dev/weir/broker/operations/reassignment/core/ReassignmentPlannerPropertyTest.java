// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import static dev.weir.broker.operations.reassignment.core.ClusterModel.MB;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.reassignment.core.PlacementPlan.NodeChange;
import dev.weir.metadata.controller.core.ReassignmentValidator;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Checks the invariants of reassignment plans for random clusters. `-Dplanner.seeds=N` tests more
/// clusters.
class ReassignmentPlannerPropertyTest {
    private static final int SEEDS = Integer.getInteger("planner.seeds", 60);

    /// Returns 4 to 9 nodes with skewed replicas and sizes. The last node may be empty.
    private static ClusterModel randomCluster(Random random, int racks) {
        var cluster = new ClusterModel();
        int nodes = 4 + random.nextInt(6);
        for (int i = 0; i < nodes; i++) {
            cluster.addNode(racks == 0 ? "" : "rack-" + random.nextInt(racks), 1);
        }
        for (int topic = random.nextInt(6); topic >= 0; topic--) {
            int factor = 1 + random.nextInt(3);
            var used =
                    new ArrayList<>(
                            IntStream.rangeClosed(1, 3 + random.nextInt(nodes - 2))
                                    .boxed()
                                    .toList());
            var partitions =
                    Stream.generate(
                                    () -> {
                                        Collections.shuffle(used, random);
                                        return List.copyOf(used.subList(0, factor));
                                    })
                            .limit(1 + random.nextInt(12))
                            .toList();
            cluster.topic("t" + topic, 0, partitions);
            for (int i = 0; i < partitions.size(); i++) {
                cluster.size(cluster.id("t" + topic, i), MB << random.nextInt(12));
            }
        }
        return cluster;
    }

    private static long racks(ClusterModel cluster, Collection<Integer> nodes) {
        return nodes.stream()
                .map(
                        node ->
                                cluster.image()
                                        .brokers()
                                        .broker(node)
                                        .orElseThrow()
                                        .registration()
                                        .rack()
                                        .orElse("node-" + node))
                .distinct()
                .count();
    }

    private static void assertValid(ClusterModel cluster, PlacementPlan plan) {
        for (var change : plan.partitions()) {
            assertThat(
                            ReassignmentValidator.validate(
                                    cluster.image(), change.id(), change.target()))
                    .isEmpty();
            assertThat(change.target()).hasSameSizeAs(change.replicas());
        }
    }

    private static int spread(IntStream counts) {
        var statistics = counts.summaryStatistics();
        return statistics.getMax() - statistics.getMin();
    }

    private static void forEachSeed(Consumer<Random> check) {
        for (int seed = 0; seed < SEEDS; seed++) {
            try {
                check.accept(new Random(seed));
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    @Test
    void balanceIsDeterministicUsesAllRacksAndNeedsNoSecondRun() {
        forEachSeed(
                random -> {
                    var cluster = randomCluster(random, random.nextInt(5));

                    var plan = ReassignmentPlanner.balance(cluster.usage());

                    assertValid(cluster, plan);
                    assertThat(ReassignmentPlanner.balance(cluster.usage())).isEqualTo(plan);
                    assertThat(
                                    ReassignmentPlanner.balance(cluster.complete(plan).usage())
                                            .partitions())
                            .isEmpty();
                    long allRacks = racks(cluster, cluster.image().brokers().byId().keySet());
                    for (var topic : cluster.image().topics().all()) {
                        for (var state : topic.partitions()) {
                            long expected = Math.min(allRacks, state.replicas().size());
                            assertThat(racks(cluster, state.replicas())).isEqualTo(expected);
                        }
                    }
                });
    }

    @Test
    void balanceWithoutRacksEqualizesEachTopicAndTheTotal() {
        forEachSeed(
                random -> {
                    var cluster = randomCluster(random, 0);

                    var plan = ReassignmentPlanner.balance(cluster.usage());

                    assertThat(spread(plan.nodes().stream().mapToInt(NodeChange::replicasAfter)))
                            .isLessThanOrEqualTo(1);
                    for (var topic : cluster.complete(plan).image().topics().all()) {
                        var replicas =
                                topic.partitions().stream()
                                        .flatMap(state -> state.replicas().stream())
                                        .toList();
                        var counts =
                                plan.nodes().stream()
                                        .map(NodeChange::nodeId)
                                        .mapToInt(id -> Collections.frequency(replicas, id));
                        assertThat(spread(counts)).isLessThanOrEqualTo(1);
                    }
                });
    }

    @Test
    void balanceNeverExceedsTheFreeSpace() {
        forEachSeed(
                random -> {
                    var cluster =
                            randomCluster(random, random.nextInt(4))
                                    .config("replica.reassignment.min.free.bytes", 100 * MB);
                    for (int node : cluster.image().brokers().byId().keySet()) {
                        cluster.freeBytes(node, (100 + random.nextInt(3_000)) * MB);
                    }

                    var plan = ReassignmentPlanner.balance(cluster.usage());

                    assertThat(plan.withoutSpace()).isEmpty();
                    assertThat(plan.nodes())
                            .flatExtracting(NodeChange::disks)
                            .allMatch(disk -> disk.totalBytes() - disk.peakBytes() >= 100 * MB);
                });
    }

    @Test
    void decommissionCopiesExactlyTheNodesReplicas() {
        forEachSeed(
                random -> {
                    int node = 1 + random.nextInt(4);
                    var cluster = randomCluster(random, random.nextInt(4)).leaving(node);

                    var plan = ReassignmentPlanner.decommission(cluster.usage(), node);

                    assertValid(cluster, plan);
                    assertThat(plan.totalBytes())
                            .isEqualTo(plan.nodes().get(node - 1).outgoingBytes());
                    assertThat(
                                    DecommissionStatus.assignedPartitions(
                                            cluster.complete(plan).image(), node))
                            .isEmpty();
                });
    }

    @Test
    @Timeout(30)
    void balancesTenThousandPartitionsOntoNewNodes() {
        var replicas =
                IntStream.range(0, 10_000)
                        .mapToObj(i -> List.of(1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3))
                        .toList();
        var cluster = ClusterModel.ofNodes(6).topic("t", MB, replicas);

        var plan = ReassignmentPlanner.balance(cluster.usage());

        assertThat(plan.nodes()).extracting(NodeChange::replicasAfter).containsOnly(5_000);
        assertThat(spread(plan.nodes().stream().mapToInt(NodeChange::leadersAfter)))
                .isLessThanOrEqualTo(1);
        assertThat(plan.totalBytes()).isEqualTo(15_000 * MB);
    }
}
