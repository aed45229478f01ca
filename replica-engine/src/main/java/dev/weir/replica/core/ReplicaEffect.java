// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.IsrMember;
import dev.weir.common.RemoteLogState;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.FetchTicket;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.List;
import java.util.SortedSet;

/// An action that the replica state machine returns for its caller to perform, such as appending a
/// batch, sending a message or completing a request.
public sealed interface ReplicaEffect {

    /// Appends the ticket's batch to the log. The appends of one mailbox turn may be written
    /// together, in order. The caller must then deliver `Appended` or `AppendRejected`.
    ///
    /// @param baseOffset the offset to assign to the first record
    /// @param leaderEpoch the leader epoch to write into the batch
    /// @param logAppendTimeMs the timestamp to write into the batch, or
    ///   `ProduceReceipt.NO_TIMESTAMP`
    record Append(ProduceTicket ticket, long baseOffset, int leaderEpoch, long logAppendTimeMs)
            implements ReplicaEffect {}

    /// Appends the marker that ends a producer's transaction, in order with any `Append`. The
    /// caller must then deliver `Appended` or `AppendRejected`.
    ///
    /// @param producer the producer id and epoch to write into the marker
    record AppendMarker(
            ProducerIdentity producer, boolean isCommitted, long offset, int leaderEpoch)
            implements ReplicaEffect {}

    /// Sends a message to a transaction coordinator.
    record SendToCoordinator(TransactionMessage.ToCoordinator message) implements ReplicaEffect {}

    /// Flushes at least everything that is appended now. Emitted again if a completed flush did not
    /// cover the whole log.
    record RequestFlush() implements ReplicaEffect {}

    /// Completes a produce request.
    record CompleteProduce(ProduceTicket ticket, ProduceOutcome outcome) implements ReplicaEffect {}

    /// Completes a delayed fetch, with either a read or an error.
    record CompleteFetch(FetchTicket ticket, FetchDecision decision) implements ReplicaEffect {}

    /// Sends a message to another replica, once this turn's appends are in the log. If a turn has
    /// several [ReplicaMessage.Ack]s for one session, only the last must be sent.
    record Send(int toNode, ReplicationLane lane, ReplicaMessage message)
            implements ReplicaEffect {}

    /// Starts pushing batches to a follower from an offset, replacing any earlier push stream to
    /// it. The first push is sent immediately, even if it is empty, and later ones as the log
    /// grows. Each push starts where the previous one ended and carries the current high watermark
    /// and log start offset.
    ///
    /// @param purgeOffset the log's purge offset when the session was accepted. The caller must end
    ///   the stream if that offset rises above the next one to push.
    record StartPush(
            int follower,
            ReplicationSessionId session,
            ReplicationLane lane,
            long fromOffset,
            long purgeOffset)
            implements ReplicaEffect {

        /// Starts pushing a log from which no tombstone was removed.
        public StartPush(
                int follower, ReplicationSessionId session, ReplicationLane lane, long fromOffset) {
            this(follower, session, lane, fromOffset, 0);
        }
    }

    /// Advances a follower's flow-control window, because it has acknowledged all records below
    /// `ackedEnd`.
    record AdvancePushWindow(int follower, long ackedEnd) implements ReplicaEffect {}

    /// Sends a push, empty if necessary, on a follower's push stream. This delivers the high
    /// watermark and prompts an acknowledgement.
    record ForcePush(int follower) implements ReplicaEffect {}

    /// Stops pushing to a follower.
    record StopPush(int follower) implements ReplicaEffect {}

    /// Reads this log's `LogFingerprint` for the last epoch and the end offset of `open`, and
    /// delivers it as a [ReplicaEvent.FingerprintRead]. A failed read needs no event, because the
    /// follower repeats its request.
    ///
    /// @param peer the node that has sent `open`, or is to receive it
    record ReadFingerprint(int peer, ReplicaMessage.OpenSession open) implements ReplicaEffect {}

    /// Appends batches from the leader with their existing offsets and epochs, and releases the
    /// buffer. The caller must then deliver `Appended` or `AppendRejected` before any other event.
    ///
    /// @param baseOffset the current log end offset, at which the batches start
    record AppendReplicated(PushedBatches batches, long baseOffset) implements ReplicaEffect {}

    /// Releases the buffer of a push that is not appended.
    record ReleasePushed(PushedBatches batches) implements ReplicaEffect {}

    /// Truncates the log, possibly on another thread. The caller must deliver `Truncated` once the
    /// truncation is durable; the replica requests no other change to the log until then.
    ///
    /// @param offset the requested log end offset, exclusive; at least the log start offset
    record TruncateTo(long offset) implements ReplicaEffect {}

    /// Empties the log and restarts it at the leader's log start offset, possibly on another
    /// thread. The caller must deliver `ResetDone` once the reset is durable; the replica requests
    /// no other change to the log until then.
    record ResetTo(ReplicaMessage.Reset reset) implements ReplicaEffect {}

    /// Like [ResetTo], for an elected replica whose log does not continue the remote log. The log
    /// restarts at the remote end, without producer state.
    record ResetToRemoteEnd(RemoteLogState remote) implements ReplicaEffect {}

    /// Reports to operators that this replica truncated records that it knew to be committed. This
    /// is expected after a requested unclean election and must not happen otherwise.
    ///
    /// @param highWatermark the end of the lost committed records, exclusive
    /// @param logEnd the start of the lost records, inclusive
    record ReportCommittedTruncation(long highWatermark, long logEnd) implements ReplicaEffect {}

    /// Reports to operators that the leader aborts a transaction that began before an unclean
    /// election. The transaction may have been committed, with a marker that the election lost.
    ///
    /// @param firstOffset the offset of the transaction's first record in this partition
    record ReportAbortAfterUncleanElection(long producerId, long firstOffset)
            implements ReplicaEffect {}

    /// Reports to the controller that the leader lacks records that are or may be committed,
    /// although there was no unclean election. This replica keeps the records. Emitted repeatedly
    /// while the condition lasts.
    ///
    /// @param leaderEnd the offset from which the leader lacks the records
    /// @param highWatermark this replica's high watermark
    record ReportIncompleteLeader(int leaderId, int leaderEpoch, long leaderEnd, long highWatermark)
            implements ReplicaEffect {

        /// Returns whether none of the records is known to be committed.
        public boolean isLossUncertain() {
            return leaderEnd >= highWatermark;
        }
    }

    /// Deletes the records below an offset, which the leader no longer retains. No completion event
    /// is required.
    record AdvanceLogStart(long offset) implements ReplicaEffect {}

    /// Proposes an ISR to the controller. The caller must deliver `IsrResponse`, with the outcome
    /// `Unknown` if there is no response.
    ///
    /// @param proposalNumber identifies the proposal in the response; a retry has the same number
    ///   and contents
    /// @param partitionEpoch the partition epoch on which the change is based
    /// @param isr the members, in replica assignment order
    record ProposeIsr(long proposalNumber, int leaderEpoch, int partitionEpoch, List<IsrMember> isr)
            implements ReplicaEffect {

        public ProposeIsr {
            isr = List.copyOf(isr);
        }
    }

    /// Reports to the controller that the listed members have flushed the records that existed when
    /// durability changed to `fsync`. Emitted repeatedly until the metadata reflects it.
    ///
    /// @param covered the nodes whose durable end offsets were checked
    record ConfirmFsync(int leaderEpoch, int partitionEpoch, SortedSet<Integer> covered)
            implements ReplicaEffect {}
}
