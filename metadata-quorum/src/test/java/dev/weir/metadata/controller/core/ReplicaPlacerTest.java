// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/// Tests that [ReplicaPlacer] spreads replicas and leaders evenly over brokers and racks.
class ReplicaPlacerTest {

    @Test
    void spreadsReplicasAndLeadershipsEvenly() {
        for (var brokers = 1; brokers <= 7; brokers++) {
            for (var rf = 1; rf <= Math.min(3, brokers); rf++) {
                // Given, When
                var placed = place(ControllerFixtures.live(brokers), 100, rf);

                // Then
                var replicas = spread(placed, PartitionState::replicas, brokers);
                var leaders = spread(placed, p -> p.replicas().subList(0, 1), brokers);
                assertThat(replicas.getMax() - replicas.getMin())
                        .as("replicas, %d brokers, rf %d", brokers, rf)
                        .isLessThanOrEqualTo(2);
                assertThat(leaders.getMax() - leaders.getMin())
                        .as("leaders, %d brokers, rf %d", brokers, rf)
                        .isLessThanOrEqualTo(1);
            }
        }
    }

    @Test
    void usesEveryRackBeforeReusingOne() {
        // Given: racks of 2, 2 and 1 brokers
        ClusterImage image =
                ControllerFixtures.live(
                        5, node -> Optional.of(node <= 2 ? "a" : node <= 4 ? "b" : "c"));

        for (var partition : place(image, 60, 3)) {
            // When
            var racks = new HashSet<String>();
            partition
                    .replicas()
                    .forEach(node -> racks.add(node <= 2 ? "a" : node <= 4 ? "b" : "c"));

            // Then
            assertThat(racks).hasSize(3);
        }
        for (var partition : place(image, 60, 5)) {
            assertThat(partition.replicas()).doesNotHaveDuplicates().hasSize(5);
        }
    }

    @Test
    void prefersLeastLoadedBroker() {
        // Given: brokers 1 and 2 hold one partition each, 3 holds none.
        var image =
                ControllerFixtures.withPartition(
                        ControllerFixtures.live(3),
                        ControllerFixtures.partition(2, List.of(1), List.of()));

        // When
        var placed = place(image, 1, 1);

        // Then
        assertThat(placed.getFirst().replicas()).containsExactly(3);
    }

    @Test
    void spreadsTopicLeadersEvenlyRegardlessOfExistingLoad() {
        var random = new Random(1);
        for (var round = 0; round < 200; round++) {
            // Given: existing topics on some brokers; the other brokers joined later.
            var brokers = 1 + random.nextInt(7);
            var racks = 1 + random.nextInt(4);
            var image =
                    ControllerFixtures.live(brokers, node -> Optional.of("rack" + node % racks));
            var older = 1 + random.nextInt(brokers);
            for (var partitions = random.nextInt(30); partitions > 0; partitions--) {
                image = withTopic(image, partitions, 1 + random.nextInt(older));
            }

            // When: a topic is created and later gets more partitions.
            var rf = 1 + random.nextInt(Math.min(3, brokers));
            var count = 1 + random.nextInt(20);
            var live = ControllerFixtures.allLive(image).usableBrokers();
            var placed = place(image, count, rf);
            var more = new ReplicaPlacer(image, live, placed);
            var all = new ArrayList<>(placed);
            for (var i = random.nextInt(10); i > 0; i--) {
                all.add(more.place(rf));
            }

            // Then
            for (var some : List.of(placed, all)) {
                var leaders = spread(some, p -> p.replicas().subList(0, 1), brokers);
                assertThat(leaders.getMax() - leaders.getMin())
                        .as("round %d: %s on %d brokers", round, some, brokers)
                        .isLessThanOrEqualTo(1);
            }
            for (var partition : all) {
                var used = partition.replicas().stream().map(node -> node % racks).distinct();
                assertThat(used.count()).isEqualTo(Math.min(rf, Math.min(racks, brokers)));
            }
        }
    }

    private static ClusterImage withTopic(ClusterImage image, int number, int node) {
        var id = new UUID(2, number);
        return image.with(
                List.of(
                        new TopicCreated(id, "older" + number),
                        new PartitionCreated(
                                id,
                                0,
                                ControllerFixtures.partition(node, List.of(node), List.of()))));
    }

    private static List<PartitionState> place(ClusterImage image, int partitions, int rf) {
        var placer = new ReplicaPlacer(image, ControllerFixtures.allLive(image).usableBrokers());
        var placed = new ArrayList<PartitionState>();
        for (var i = 0; i < partitions; i++) {
            placed.add(placer.place(rf));
        }
        return placed;
    }

    private static IntSummaryStatistics spread(
            List<PartitionState> placed,
            Function<PartitionState, List<Integer>> nodes,
            int brokers) {
        var counts = new TreeMap<Integer, Integer>();
        for (var node = 1; node <= brokers; node++) {
            counts.put(node, 0);
        }
        placed.forEach(p -> nodes.apply(p).forEach(node -> counts.merge(node, 1, Integer::sum)));
        return counts.values().stream().mapToInt(Integer::intValue).summaryStatistics();
    }
}
