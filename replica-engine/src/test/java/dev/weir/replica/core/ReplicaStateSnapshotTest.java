// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RemoteLogState;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests which reads a replica serves when it is closed or offline. Also tests the conditions under
/// which a replica's high watermark and last stable offset are known to be up to date.
class ReplicaStateSnapshotTest {

    private static final List<Integer> BOTH = List.of(NODE, OTHER);
    private static final OptionalInt ANY_EPOCH = OptionalInt.empty();
    private static final ReplicaRole LEADER = new ReplicaRole.Leader(NODE, 5, 6);
    private static final ReplicaRole FOLLOWER = new ReplicaRole.Follower(OTHER, 5);
    private static final ReplicaRole.Offline OFFLINE =
            new ReplicaRole.Offline(NODE, 5, "disk", true, true);
    private static final FetchDecision NOT_LEADER =
            new FetchDecision.Rejected(new NotLeaderHint(OTHER, 5));

    /// Returns the snapshot of a replica with nine records, six of them committed.
    private static ReplicaStateSnapshot open(
            ReplicaRole role, long stableOffset, boolean isRecovered) {
        return new ReplicaStateSnapshot(
                NODE,
                role,
                1,
                BOTH,
                BOTH,
                6,
                stableOffset,
                0,
                RemoteLogState.NONE,
                false,
                0,
                9,
                9,
                false,
                false,
                isRecovered,
                false,
                false);
    }

    private static ReplicaStateSnapshot closed(List<Integer> replicas) {
        return new ReplicaStateSnapshot(
                NODE,
                FOLLOWER,
                1,
                replicas,
                replicas,
                6,
                6,
                0,
                RemoteLogState.NONE,
                false,
                0,
                9,
                9,
                true,
                false,
                true,
                false,
                true);
    }

    private static boolean isStableOffsetCurrent(ReplicaStateSnapshot view) {
        return view.isEndOffsetCurrent(IsolationLevel.READ_COMMITTED);
    }

    @Test
    void closedReplicaNamesTheLeaderOnlyIfItWasReassigned() {
        assertThat(closed(List.of(OTHER)).checkOffsetQuery(ANY_EPOCH)).isEqualTo(NOT_LEADER);
        assertThat(closed(List.of()).checkOffsetQuery(ANY_EPOCH))
                .isEqualTo(new FetchDecision.Closed());
        assertThat(closed(BOTH).checkFetch(0, ANY_EPOCH, true, 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Closed());
    }

    @Test
    void offlineReplicaStopsServingOnceAnotherNodeLeads() {
        var replaced = new ReplicaRole.Offline(OTHER, 5, "disk", true, false);

        assertThat(open(replaced, 6, true).checkOffsetQuery(ANY_EPOCH)).isEqualTo(NOT_LEADER);
    }

    @Test
    void formerLeaderThatKnowsNoSuccessorDoesNotServe() {
        var leaderless = new ReplicaRole.Follower(PartitionAssignment.NO_LEADER, 5);

        assertThat(open(leaderless, 6, true).checkOffsetQuery(ANY_EPOCH))
                .isInstanceOf(FetchDecision.Rejected.class);
    }

    @Test
    void offlineHighWatermarkIsCurrentOnlyIfNoNodeCanHaveLedSince() {
        int none = PartitionAssignment.NO_LEADER;
        var leaderless = OFFLINE.withLeader(none, 6);
        var outdated = new ReplicaRole.Offline(NODE, 5, "disk", true, false);

        assertThat(leaderless.isHighWatermarkCurrent()).isTrue();
        assertThat(
                        List.of(
                                OFFLINE.withLeader(OTHER, 6),
                                OFFLINE.withLeader(none, 7),
                                leaderless.withLeader(none, 7),
                                outdated.withLeader(none, 6)))
                .noneMatch(ReplicaRole.Offline::isHighWatermarkCurrent);
    }

    @Test
    void lastStableOffsetIsCurrentOnceTheOutcomesOfOpenTransactionsAreKnown() {
        assertThat(isStableOffsetCurrent(open(LEADER, 6, false))).isTrue();
        assertThat(isStableOffsetCurrent(open(LEADER, 4, true))).isTrue();
        assertThat(isStableOffsetCurrent(open(FOLLOWER, 4, true))).isTrue();

        assertThat(isStableOffsetCurrent(open(LEADER, 4, false))).isFalse();
        assertThat(isStableOffsetCurrent(open(OFFLINE, 4, true))).isFalse();
        assertThat(isStableOffsetCurrent(open(new ReplicaRole.Leader(NODE, 5, 7), 4, true)))
                .as("the high watermark is below the start of the epoch")
                .isFalse();
        assertThat(open(LEADER, 4, false).isEndOffsetCurrent(IsolationLevel.READ_UNCOMMITTED))
                .isTrue();
    }
}
