// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.ControllerFixtures.P0;
import static dev.weir.metadata.controller.core.ControllerFixtures.TOPIC;
import static dev.weir.metadata.controller.core.ControllerFixtures.accepted;
import static dev.weir.metadata.controller.core.ControllerFixtures.allLive;
import static dev.weir.metadata.controller.core.ControllerFixtures.p0;
import static dev.weir.metadata.controller.core.ControllerFixtures.partition;
import static dev.weir.metadata.controller.core.ControllerFixtures.withPartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.DeleteRecords;
import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/// Tests how the controller stores the deletion offsets of a `DeleteRecords` command.
class DeleteRecordsDeciderTest {

    private static final int EPOCH = 5;

    private final ClusterImage image =
            withPartition(ControllerFixtures.live(3), partition(3, List.of(1, 2, 3), List.of()));

    private static ControllerDecision.Accept delete(
            ClusterImage image, Map<TopicIdPartition, DeletionBoundary> requested) {
        return accepted(
                CommandDispatcher.decide(
                        new DeleteRecords(new TreeMap<>(requested)), allLive(image)));
    }

    private static CommandResult deleted(TopicIdPartition... partitions) {
        return new CommandResult.Deleted(
                new java.util.TreeSet<>(List.of(partitions)), new TreeMap<>());
    }

    @Test
    void recordsDeletionOffset() {
        var requested = new DeletionBoundary(100, EPOCH);

        var decision = delete(image, Map.of(P0, requested));

        assertThat(decision.result()).isEqualTo(deleted(P0));
        assertThat(p0(image.with(decision.records())).deleted()).isEqualTo(requested);
    }

    @Test
    void repeatedDeletionWritesNoRecords() {
        var before =
                image.with(delete(image, Map.of(P0, new DeletionBoundary(100, EPOCH))).records());

        var decision = delete(before, Map.of(P0, new DeletionBoundary(99, EPOCH)));

        var result = (CommandResult.Deleted) decision.result();
        assertThat(result.partitions()).containsExactly(P0);
        assertThat(result.earlier()).isEqualTo(Map.of(P0, new DeletionBoundary(100, EPOCH)));
        assertThat(decision.records()).isEmpty();
    }

    @Test
    void ignoresDeletionWithOtherLeaderEpoch() {
        for (int epoch : new int[] {EPOCH - 1, EPOCH + 1}) {
            var decision = delete(image, Map.of(P0, new DeletionBoundary(100, epoch)));

            assertThat(decision.result()).isEqualTo(deleted());
            assertThat(decision.records()).isEmpty();
        }
    }

    @Test
    void unknownPartitionDoesNotBlockOthers() {
        var requested = new DeletionBoundary(100, EPOCH);

        var decision =
                delete(image, Map.of(P0, requested, new TopicIdPartition(TOPIC, 1), requested));

        assertThat(decision.result()).isEqualTo(deleted(P0));
        assertThat(decision.records()).hasSize(1);
    }

    @Test
    void deletionSurvivesLeaderChange() {
        var requested = new DeletionBoundary(100, EPOCH);
        var before = image.with(delete(image, Map.of(P0, requested)).records());

        var next =
                PartitionTransitions.asSingleChange(
                        p0(before), PartitionTransitions.withLeader(p0(before), OptionalInt.of(2)));

        assertThat(next.deleted()).isEqualTo(requested);
    }
}
