// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;
import java.util.OptionalInt;

/// A replica's state at the end of a turn, for everyone else. Immutable.
///
/// @param nodeId this node
/// @param highWatermark exclusive end of what may be read
/// @param deletedEndOffset exclusive end of what somebody had deleted: it is not shown, though the
///   log may still have it
/// @param durableEndOffset exclusive end of what is on this node's stable storage
/// @param logEndOffset exclusive end of what is appended
/// @param isInSyncFollower its leader feeds it and the image has it in the ISR: readers may be
///   served by it, though it does not lead
/// @param isAheadOfLeader it keeps committed records that its leader lacks, and does not follow
/// @param wantsTicks something waits that only time can move
/// @param closed no new work is taken
public record ReplicaStateSnapshot(
        int nodeId,
        ReplicaRole role,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> isr,
        long highWatermark,
        long deletedEndOffset,
        long durableEndOffset,
        long logEndOffset,
        boolean isInSyncFollower,
        boolean isAheadOfLeader,
        boolean wantsTicks,
        boolean closed) {

    /// First offset that may be read.
    ///
    /// @param logStartOffset first offset that the log has
    public long startOffset(long logStartOffset) {
        return Math.max(logStartOffset, deletedEndOffset);
    }

    /// Judges a fetch of a reader that takes what a follower has to give, or does not.
    ///
    /// A follower never says `OutOfRange`: it may only be behind, and its leader knows.
    ///
    /// @param allowFollower whether it does
    /// @param knownEpoch highest leader epoch the reader has seen
    /// @param logStartOffset first offset that the log has
    public FetchDecision checkFetch(
            long offset, OptionalInt knownEpoch, boolean allowFollower, long logStartOffset) {
        if (!allowFollower || !isInSyncFollower || closed) {
            return checkFetch(offset, knownEpoch, logStartOffset);
        }
        var isServable =
                startOffset(logStartOffset) <= offset
                        && offset <= logEndOffset
                        && isEpochCurrent(knownEpoch);
        if (!isServable) {
            return new FetchDecision.Rejected(leaderHint());
        }
        return offset < highWatermark
                ? new FetchDecision.Read(highWatermark)
                : new FetchDecision.Wait();
    }

    /// Judges a fetch of what leaders serve. NOT_LEADER comes before OUT_OF_RANGE: a deposed leader
    /// knows no range.
    ///
    /// @param knownEpoch highest leader epoch the reader has seen
    /// @param logStartOffset first offset that the log has
    public FetchDecision checkFetch(long offset, OptionalInt knownEpoch, long logStartOffset) {
        var decision = checkOffsetQuery(knownEpoch);
        return decision instanceof FetchDecision.Read
                ? checkRange(offset, logStartOffset)
                : decision;
    }

    /// Judges a question for an offset: `Read` when this replica may answer it. A directory that
    /// failed still tells what it holds.
    ///
    /// @param knownEpoch highest leader epoch the asker has seen
    public FetchDecision checkOffsetQuery(OptionalInt knownEpoch) {
        if (closed) {
            return new FetchDecision.Closed();
        }
        return switch (role) {
            case ReplicaRole.Offline offline when !offline.readable() ->
                    new FetchDecision.Offline(offline.reason());
            case ReplicaRole.Follower _ -> new FetchDecision.Rejected(leaderHint());
            case ReplicaRole.Leader _, ReplicaRole.Offline _ ->
                    canServeAsLeader(knownEpoch)
                            ? new FetchDecision.Read(highWatermark)
                            : new FetchDecision.Rejected(leaderHint());
        };
    }

    /// Whether the high watermark has reached this leader's epoch: only then is it known not to lie
    /// below what readers of an earlier leader have seen.
    public boolean isHighWatermarkCurrent() {
        return switch (role) {
            case ReplicaRole.Leader leader -> highWatermark >= leader.epochStartOffset();
            case ReplicaRole.Offline offline -> offline.isHighWatermarkCurrent();
            case ReplicaRole.Follower _ -> true;
        };
    }

    /// Who leads, for a refusal.
    public NotLeaderHint leaderHint() {
        return new NotLeaderHint(role.leaderId(), role.leaderEpoch());
    }

    /// A replica whose directory failed goes on to be read while nobody else leads: what lies below
    /// its high watermark is committed.
    private boolean canServeAsLeader(OptionalInt knownEpoch) {
        var isLastResort =
                role instanceof ReplicaRole.Offline
                        && role.leaderId() == PartitionAssignment.NO_LEADER;
        return (role.leaderId() == nodeId || isLastResort) && isEpochCurrent(knownEpoch);
    }

    /// Whether the reader has seen no later leader than this replica.
    private boolean isEpochCurrent(OptionalInt knownEpoch) {
        return knownEpoch.isEmpty() || knownEpoch.getAsInt() <= role.leaderEpoch();
    }

    private FetchDecision checkRange(long offset, long logStartOffset) {
        if (offset < startOffset(logStartOffset)) {
            return new FetchDecision.OutOfRange();
        }
        if (offset < highWatermark) {
            return new FetchDecision.Read(highWatermark);
        }
        if (role instanceof ReplicaRole.Offline offline
                && (offset <= logEndOffset || !offline.isHighWatermarkCurrent())) {
            return new FetchDecision.Offline(offline.reason());
        }
        return offset > logEndOffset ? new FetchDecision.OutOfRange() : new FetchDecision.Wait();
    }
}
