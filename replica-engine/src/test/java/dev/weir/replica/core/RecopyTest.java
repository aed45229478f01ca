// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.List;

/// Tests when a follower must discard its log and copy the leader's log again. This is necessary if
/// compaction on the leader may have removed a tombstone that the follower never received, because
/// the follower would then keep the deleted key.
///
/// The replica under test has 20 committed records of leader epoch 3. Its *purge offset*, below
/// which compaction may have removed tombstones, is 10.
class RecopyTest {
    private static final List<Integer> BOTH = List.of(NODE, OTHER);

    private final ReplicaHarness replica =
            new ReplicaHarness(new RecoveredLogState(0, 20, 20, 3, 20), ReplicaLimits.DEFAULT);
    private int sessions;

    RecopyTest() {
        replica.log.purgeOffset = 10;
    }

    private void apply(int leaderId, int partitionEpoch, List<Integer> isr) {
        replica.image(
                assignment(leaderId, 5, partitionEpoch, BOTH, isr), config(Durability.FSYNC, 1));
    }

    private void open(long endOffset, long purgeOffset) {
        replica.receive(
                OTHER,
                new ReplicaMessage.OpenSession(
                        session(OTHER, ++sessions),
                        5,
                        directory(OTHER),
                        ReplicationLane.CATCHING_UP,
                        endOffset,
                        endOffset == 0 ? -1 : 3,
                        endOffset,
                        false,
                        purgeOffset));
    }

    @ParameterizedTest
    @CsvSource({"9, 0", "9, 4", "0, 0", "12, 15"})
    void resetsLogThatEndsBelowADifferentPurgeOffset(long endOffset, long purgeOffset) {
        apply(NODE, 1, List.of(NODE));

        open(endOffset, purgeOffset);

        assertThat(replica.take(ReplicaEffect.StartPush.class)).isEmpty();
        assertThat(replica.sent(ReplicaMessage.Reset.class))
                .singleElement()
                .matches(reset -> reset.isRecopy() && reset.purgeOffset() == 10);
    }

    @ParameterizedTest
    @CsvSource({"10, 0", "15, 15", "4, 10", "0, 10"})
    void continuesLongerLogAndCopyInProgress(long endOffset, long purgeOffset) {
        apply(NODE, 1, List.of(NODE));

        open(endOffset, purgeOffset);

        assertThat(replica.take(ReplicaEffect.StartPush.class))
                .singleElement()
                .matches(push -> push.fromOffset() == endOffset && push.purgeOffset() == 10);
    }

    @Test
    void removesOutdatedMemberFromIsrBeforeResettingIt() {
        apply(NODE, 1, BOTH);

        open(4, 0);
        assertThat(replica.sent(ReplicaMessage.class))
                .singleElement()
                .isInstanceOf(ReplicaMessage.Rejected.class);
        assertThat(replica.replica.view().wantsTicks()).isTrue();
        replica.tick(1);
        assertThat(replica.take(ReplicaEffect.ProposeIsr.class))
                .singleElement()
                .matches(proposal -> proposal.isr().size() == 1);

        apply(NODE, 2, List.of(NODE));
        open(4, 0);
        assertThat(replica.sent(ReplicaMessage.Reset.class)).hasSize(1);
    }

    @Test
    void corruptLeaderDoesNotResetFollowerThatHasRecords() {
        apply(NODE, 1, List.of(NODE));
        replica.log.isCorrupt = true;

        open(4, 0);

        assertThat(replica.sent(ReplicaMessage.class))
                .singleElement()
                .isInstanceOf(ReplicaMessage.Rejected.class);
    }

    @Test
    void followerDiscardsCommittedRecordsForARecopyWithoutReportingALoss() {
        apply(OTHER, 1, List.of(OTHER));
        var open = replica.sent(ReplicaMessage.OpenSession.class).getLast();
        assertThat(open.purgeOffset()).isEqualTo(10);
        var reset =
                new ReplicaMessage.Reset(
                        open.session(),
                        5,
                        0,
                        ByteBuffer.allocate(4),
                        ByteBuffer.allocate(1),
                        30,
                        true);

        replica.receive(OTHER, reset);
        replica.step(new ReplicaEvent.ResetDone(0));

        assertThat(replica.take(ReplicaEffect.ResetTo.class))
                .containsExactly(new ReplicaEffect.ResetTo(reset));
        assertThat(replica.take(ReplicaEffect.ReportIncompleteLeader.class)).isEmpty();
        assertThat(replica.take(ReplicaEffect.ReportCommittedTruncation.class)).isEmpty();
    }
}
