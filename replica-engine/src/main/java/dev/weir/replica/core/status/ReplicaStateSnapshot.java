// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.status;

import dev.weir.common.RemoteLogState;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaRole;

import java.util.List;
import java.util.OptionalInt;

/// An immutable snapshot of a replica's role, ISR and offsets. The replica publishes one after
/// processing events, so that other threads can check fetch requests without locking.
///
/// @param nodeId this node's id
/// @param highWatermark the end of the replicated records, exclusive
/// @param lastStableOffset the end of the records that `READ_COMMITTED` may return, exclusive; at
///   most the high watermark
/// @param deletedEndOffset the end of the records deleted on request, exclusive; they are hidden
///   even if the log still contains them
/// @param remote the part of the log that is in remote storage, according to the applied metadata
/// @param divergesFromRemote whether the local log ends below the remote log, or has other records
///   at its offsets
/// @param uncleanEpoch the last leader epoch that began with an unclean election, or 0
/// @param durableEndOffset the end of the records on this node's stable storage, exclusive
/// @param logEndOffset the end of the log, exclusive
/// @param isInSyncFollower whether this is a follower that is in the ISR and has an accepted
///   session, and so may serve fetches
/// @param isAheadOfLeader whether the replica has stopped replicating because it has committed
///   records that its leader lacks
/// @param areTransactionsRecovered `false` while a new leader does not know the state of a
///   transaction that it found in its log, so that its last stable offset may be outdated
/// @param wantsTicks whether a timeout, retry or periodic flush is pending
/// @param closed whether the replica is closed
public record ReplicaStateSnapshot(
        int nodeId,
        ReplicaRole role,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> isr,
        long highWatermark,
        long lastStableOffset,
        long deletedEndOffset,
        RemoteLogState remote,
        boolean divergesFromRemote,
        int uncleanEpoch,
        long durableEndOffset,
        long logEndOffset,
        boolean isInSyncFollower,
        boolean isAheadOfLeader,
        boolean areTransactionsRecovered,
        boolean wantsTicks,
        boolean closed) {

    /// Returns the first readable offset of both tiers.
    ///
    /// @param logStartOffset the first offset in the local log
    public long startOffset(long logStartOffset) {
        return localStartOffset(
                remote.isEmpty() ? logStartOffset : Math.min(remote.startOffset(), logStartOffset));
    }

    /// Returns the first offset that can be read without remote storage.
    ///
    /// @param logStartOffset the first offset in the log
    public long localStartOffset(long logStartOffset) {
        return Math.max(logStartOffset, deletedEndOffset);
    }

    /// Returns the exclusive end of the offsets that are readable at an isolation level.
    public long endOffset(IsolationLevel isolation) {
        return isolation.endOffset(highWatermark, lastStableOffset);
    }

    /// Checks a fetch that a follower may be allowed to serve.
    ///
    /// A follower never returns `OutOfRange`, because it may just be lagging. It redirects the
    /// client to the leader instead.
    ///
    /// @param allowFollower whether a follower may serve the fetch
    /// @param knownEpoch the highest leader epoch that the client has seen
    /// @param logStartOffset the first offset in the log
    public FetchDecision checkFetch(
            long offset,
            OptionalInt knownEpoch,
            boolean allowFollower,
            long logStartOffset,
            IsolationLevel isolation) {
        if (!allowFollower || !isInSyncFollower || closed) {
            return checkFetch(offset, knownEpoch, logStartOffset, isolation);
        }
        var isServable =
                localStartOffset(logStartOffset) <= offset
                        && offset <= logEndOffset
                        && isEpochCurrent(knownEpoch);
        if (!isServable) {
            return new FetchDecision.Rejected(leaderHint());
        }
        var endOffset = endOffset(isolation);
        return offset < endOffset ? new FetchDecision.Read(endOffset) : new FetchDecision.Wait();
    }

    /// Checks a fetch that only the leader may serve. NOT_LEADER takes precedence over
    /// OUT_OF_RANGE, because a former leader does not have the current offset range.
    ///
    /// @param knownEpoch the highest leader epoch that the client has seen
    /// @param logStartOffset the first offset in the log
    public FetchDecision checkFetch(
            long offset, OptionalInt knownEpoch, long logStartOffset, IsolationLevel isolation) {
        var decision = checkOffsetQuery(knownEpoch);
        return decision instanceof FetchDecision.Read
                ? checkRange(offset, logStartOffset, endOffset(isolation))
                : decision;
    }

    /// Checks a list-offsets request and returns `Read` if this replica may serve it. A replica
    /// whose directory has failed can still report its offsets.
    ///
    /// @param knownEpoch the highest leader epoch that the client has seen
    public FetchDecision checkOffsetQuery(OptionalInt knownEpoch) {
        if (closed) {
            // A replica that was reassigned knows where the client should go.
            var isReassigned = !replicas.isEmpty() && !replicas.contains(nodeId);
            return isReassigned
                    ? new FetchDecision.Rejected(leaderHint())
                    : new FetchDecision.Closed();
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

    /// Returns whether the high watermark has reached the start of this leader's epoch. Until then,
    /// it may be below offsets that consumers read from an earlier leader. Always `true` for a
    /// follower.
    public boolean isHighWatermarkCurrent() {
        return switch (role) {
            case ReplicaRole.Leader leader -> highWatermark >= leader.epochStartOffset();
            case ReplicaRole.Offline offline -> offline.isHighWatermarkCurrent();
            case ReplicaRole.Follower _ -> true;
        };
    }

    /// Returns whether [#endOffset] is at or above every offset that clients know to be readable at
    /// an isolation level. Until then, the replica must not report it as the latest offset.
    public boolean isEndOffsetCurrent(IsolationLevel isolation) {
        if (isolation == IsolationLevel.READ_UNCOMMITTED || lastStableOffset == highWatermark) {
            return isHighWatermarkCurrent();
        }
        // An offline replica no longer learns how its open transactions end.
        return isHighWatermarkCurrent()
                && areTransactionsRecovered
                && !(role instanceof ReplicaRole.Offline);
    }

    /// Returns the current leader, for a NOT_LEADER error.
    public NotLeaderHint leaderHint() {
        return new NotLeaderHint(role.leaderId(), role.leaderEpoch());
    }

    /// A replica whose directory has failed keeps serving reads while no other node is the leader,
    /// because the records below its high watermark are committed.
    private boolean canServeAsLeader(OptionalInt knownEpoch) {
        var isLastResort =
                role instanceof ReplicaRole.Offline
                        && role.leaderId() == PartitionAssignment.NO_LEADER;
        return (role.leaderId() == nodeId || isLastResort) && isEpochCurrent(knownEpoch);
    }

    /// Returns whether the client's leader epoch is not newer than this replica's.
    private boolean isEpochCurrent(OptionalInt knownEpoch) {
        return knownEpoch.isEmpty() || knownEpoch.getAsInt() <= role.leaderEpoch();
    }

    private FetchDecision checkRange(long offset, long logStartOffset, long endOffset) {
        if (offset < startOffset(logStartOffset)) {
            return new FetchDecision.OutOfRange();
        }
        if (offset < endOffset) {
            return new FetchDecision.Read(endOffset);
        }
        if (role instanceof ReplicaRole.Offline offline
                && (offset <= logEndOffset || !offline.isHighWatermarkCurrent())) {
            return new FetchDecision.Offline(offline.reason());
        }
        if (offset <= logEndOffset) {
            return new FetchDecision.Wait();
        }
        // The only replica has no successor with its records: a new replica would first have to
        // copy them from this one, which would then know that replica.
        return replicas.size() == 1
                ? new FetchDecision.OutOfRange()
                : new FetchDecision.ConfirmLeadership();
    }
}
