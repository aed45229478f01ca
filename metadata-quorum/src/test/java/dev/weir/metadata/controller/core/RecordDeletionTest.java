// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static dev.weir.metadata.controller.core.Brokers.P0;
import static dev.weir.metadata.controller.core.Brokers.TOPIC;
import static dev.weir.metadata.controller.core.Brokers.accepted;
import static dev.weir.metadata.controller.core.Brokers.allLive;
import static dev.weir.metadata.controller.core.Brokers.p0;
import static dev.weir.metadata.controller.core.Brokers.partition;
import static dev.weir.metadata.controller.core.Brokers.withPartition;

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

class RecordDeletionTest {

    private static final int EPOCH = 5;

    private final ClusterImage image =
            withPartition(Brokers.live(3), partition(3, List.of(1, 2, 3), List.of()));

    private static Decision.Accept delete(
            ClusterImage image, Map<TopicIdPartition, DeletionBoundary> wanted) {
        return accepted(
                CommandDecider.decide(new DeleteRecords(new TreeMap<>(wanted)), allLive(image)));
    }

    private static CommandResult deleted(TopicIdPartition... partitions) {
        return new CommandResult.Deleted(new java.util.TreeSet<>(List.of(partitions)));
    }

    @Test
    void writesDownWhatALeaderHasCommitted() {
        var wanted = new DeletionBoundary(100, EPOCH);

        var decision = delete(image, Map.of(P0, wanted));

        assertThat(decision.result()).isEqualTo(deleted(P0));
        assertThat(p0(image.with(decision.records())).deleted()).isEqualTo(wanted);
    }

    @Test
    void whatIsDeletedAlreadyChangesNothing() {
        var before =
                image.with(delete(image, Map.of(P0, new DeletionBoundary(100, EPOCH))).records());

        var decision = delete(before, Map.of(P0, new DeletionBoundary(99, EPOCH)));

        assertThat(decision.result()).isEqualTo(deleted(P0));
        assertThat(decision.records()).isEmpty();
    }

    @Test
    void anotherLeaderEpochVouchesForNothing() {
        for (int epoch : new int[] {EPOCH - 1, EPOCH + 1}) {
            var decision = delete(image, Map.of(P0, new DeletionBoundary(100, epoch)));

            assertThat(decision.result()).isEqualTo(deleted());
            assertThat(decision.records()).isEmpty();
        }
    }

    @Test
    void aPartitionThatIsGoneLeavesTheOthersAsTheyAre() {
        var wanted = new DeletionBoundary(100, EPOCH);

        var decision = delete(image, Map.of(P0, wanted, new TopicIdPartition(TOPIC, 1), wanted));

        assertThat(decision.result()).isEqualTo(deleted(P0));
        assertThat(decision.records()).hasSize(1);
    }

    @Test
    void aChangeOfLeaderForgetsNothing() {
        var wanted = new DeletionBoundary(100, EPOCH);
        var before = image.with(delete(image, Map.of(P0, wanted)).records());

        var next =
                Membership.asOneChangeOf(
                        p0(before), Membership.withLeader(p0(before), OptionalInt.of(2)));

        assertThat(next.deleted()).isEqualTo(wanted);
    }
}
