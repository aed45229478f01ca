// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.CommittedPartitionState.deletedEndOffset;
import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.OptionalInt;

/// Tests that records removed by DeleteRecords cannot be fetched, even while the log still holds
/// them.
class DeletedRecordsVisibilityTest {

    private static final List<Integer> BOTH = List.of(NODE, OTHER);
    private static final LeaderEpochHistory EPOCHS =
            LeaderEpochHistory.empty().assign(1, 0).assign(3, 40).assign(5, 60);

    private static void delete(
            ReplicaHarness replica, PartitionAssignment assignment, DeletionBoundary deletion) {
        replica.image(
                AssignmentBuilder.from(assignment).deletion(deletion).build(),
                PartitionConfig.DEFAULT);
    }

    private static FetchDecision fetch(ReplicaHarness replica, long offset) {
        return replica.replica
                .view()
                .checkFetch(offset, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED);
    }

    @Test
    void readsStartAtDeletionEndOffset() {
        var replica = leading();
        replica.produce("a", plain(10), Acks.ALL);
        replica.flush();

        delete(replica, alone(1), new DeletionBoundary(7, 1));

        assertThat(replica.replica.view().startOffset(0)).isEqualTo(7);
        assertThat(replica.replica.view().startOffset(8))
                .as("retention advanced past the deletion")
                .isEqualTo(8);
        assertThat(fetch(replica, 6)).isEqualTo(new FetchDecision.OutOfRange());
        assertThat(fetch(replica, 7)).isEqualTo(new FetchDecision.Read(10));
    }

    @Test
    void newLeaderRaisesHighWatermarkToDeletionEnd() {
        // given: the replica learned a high watermark of 2 as a follower
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 10, 10, 1, 2), ReplicaLimits.DEFAULT);

        // when
        delete(replica, assignment(NODE, 2, 2, BOTH, BOTH), new DeletionBoundary(7, 1));

        // then
        assertThat(replica.highWatermark()).isEqualTo(7);
        assertThat(fetch(replica, 7)).isEqualTo(new FetchDecision.Wait());
    }

    @ParameterizedTest
    @ValueSource(longs = {7, 15})
    void leaderWithoutDeletionEpochKeepsItsHighWatermark(long deletionEnd) {
        // given: a log from an old copy, whose records above offset 2 epoch 2 may have replaced
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 10, 10, 1, 2), ReplicaLimits.DEFAULT);
        var deletion = new DeletionBoundary(deletionEnd, 2);

        // when: it leads, and applies the metadata before and after a write in its own epoch
        delete(replica, assignment(NODE, 3, 3, BOTH, BOTH), deletion);
        replica.produce("new", plain(1), Acks.ALL);
        delete(replica, assignment(NODE, 3, 4, BOTH, BOTH), deletion);

        // then: it can still truncate those records, and the deleted offsets stay hidden
        var start = Math.min(deletionEnd, 10);
        assertThat(replica.highWatermark()).isEqualTo(2);
        assertThat(fetch(replica, start - 1)).isEqualTo(new FetchDecision.OutOfRange());
        assertThat(fetch(replica, start)).isEqualTo(new FetchDecision.Wait());
    }

    @Test
    void keepsRecordsOfLaterEpochBelowDeletionEnd() {
        // given: an unclean election chose a replica whose log ends below the deletion boundary
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 4, 4, 1, 0), ReplicaLimits.DEFAULT);
        delete(replica, alone(2), new DeletionBoundary(7, 1));
        assertThat(replica.replica.view().startOffset(0)).isEqualTo(4);

        // when
        replica.produce("new", plain(5), Acks.ALL);
        replica.flush();
        delete(replica, alone(2), new DeletionBoundary(7, 1));

        // then
        assertThat(replica.receipt("new").baseOffset()).isEqualTo(4);
        assertThat(replica.replica.view().startOffset(0)).isEqualTo(4);
        assertThat(fetch(replica, 4)).isEqualTo(new FetchDecision.Read(9));
    }

    @Test
    void deletionEndsAtStartOfFirstLaterEpoch() {
        assertThat(deletedEndOffset(new DeletionBoundary(50, 5), EPOCHS, 90)).isEqualTo(50);
        assertThat(deletedEndOffset(new DeletionBoundary(50, 4), EPOCHS, 90)).isEqualTo(50);
        assertThat(deletedEndOffset(new DeletionBoundary(50, 2), EPOCHS, 90)).isEqualTo(40);
        assertThat(deletedEndOffset(new DeletionBoundary(99, 2), EPOCHS, 90)).isEqualTo(40);
        assertThat(deletedEndOffset(new DeletionBoundary(99, 5), EPOCHS, 90)).isEqualTo(90);
        assertThat(deletedEndOffset(new DeletionBoundary(50, 0), EPOCHS, 90)).isZero();
        assertThat(deletedEndOffset(DeletionBoundary.NONE, EPOCHS, 90)).isZero();
    }

    @Test
    void leaderKeepsItsHighWatermarkWhileAnElrMemberMayHaveOtherRecords() {
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 10, 10, 1, 2), ReplicaLimits.DEFAULT);
        var alone = assignment(NODE, 2, 2, BOTH, List.of(NODE));

        delete(
                replica,
                AssignmentBuilder.from(alone).elr(List.of(OTHER)).build(),
                new DeletionBoundary(7, 1));

        assertThat(replica.highWatermark()).isEqualTo(2);
        assertThat(fetch(replica, 6)).isEqualTo(new FetchDecision.OutOfRange());
    }

    @Test
    void deletionEndsAtStartOfLogThatHasOnlyLaterEpochs() {
        var epochs = LeaderEpochHistory.empty().assign(3, 40);

        assertThat(deletedEndOffset(new DeletionBoundary(50, 2), epochs, 90)).isEqualTo(40);
    }
}
