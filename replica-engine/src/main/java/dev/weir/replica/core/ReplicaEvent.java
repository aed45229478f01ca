// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.fetch.FetchTicket;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.OptionalLong;

/// An input to the replica state machine, such as a client request, a metadata change, a completed
/// disk operation or a message from another replica.
public sealed interface ReplicaEvent {

    /// An event that concerns communication with other replicas or the controller.
    sealed interface ReplicationEvent extends ReplicaEvent {}

    /// The partition's metadata changed. Images arrive in order.
    record ImageChanged(PartitionAssignment assignment, PartitionConfig config)
            implements ReplicaEvent {}

    /// A request to append a validated batch.
    ///
    /// @param leaderEpoch if present, the request is rejected unless the leader has exactly this
    ///   epoch
    /// @param deadlineMs the deadline, on the same monotonic clock as `nowMs`
    /// @param wallMs the wall-clock time of receipt, in milliseconds since the Unix epoch
    /// @param baseOffset if present, the batch is accepted only if this is the log end offset
    /// @param transactionalId the id that the sender of a transactional batch may use; empty for
    ///   any other batch
    /// @param allowsAnyFirstSequence whether the batch need not start at sequence 0 if the log does
    ///   not know its producer
    /// @param condition null unless the batch is conditional, which requires `acks=all`
    /// @param keys null if the batch's keys were not hashed; required for a condition on keys
    record Produce(
            ProduceTicket ticket,
            BatchSummary batch,
            Acks acks,
            OptionalInt leaderEpoch,
            long deadlineMs,
            long wallMs,
            OptionalLong baseOffset,
            String transactionalId,
            boolean allowsAnyFirstSequence,
            @Nullable ProduceCondition condition,
            @Nullable KeyHashes keys)
            implements ReplicaEvent {

        /// Creates the event for a batch of a producer that must start at sequence 0.
        public Produce(
                ProduceTicket ticket,
                BatchSummary batch,
                Acks acks,
                OptionalInt leaderEpoch,
                long deadlineMs,
                long wallMs,
                OptionalLong baseOffset,
                String transactionalId) {
            this(
                    ticket,
                    batch,
                    acks,
                    leaderEpoch,
                    deadlineMs,
                    wallMs,
                    baseOffset,
                    transactionalId,
                    false,
                    null,
                    null);
        }

        /// Creates the event for a batch that is not transactional.
        public Produce(
                ProduceTicket ticket,
                BatchSummary batch,
                Acks acks,
                OptionalInt leaderEpoch,
                long deadlineMs,
                long wallMs,
                OptionalLong baseOffset) {
            this(ticket, batch, acks, leaderEpoch, deadlineMs, wallMs, baseOffset, "");
        }
    }

    /// A message arrived from a transaction coordinator. It may lead to appends, like a `Produce`.
    record FromCoordinator(TransactionMessage.ToParticipant message) implements ReplicaEvent {}

    /// Every [ReplicaEffect.Append] requested so far, or the [ReplicaEffect.AppendReplicated], is
    /// in the log. Only `Produce` events may come between an `Append` and this event or
    /// `AppendRejected`. No event may come between an `AppendReplicated` and this event or
    /// `AppendRejected`.
    ///
    /// @param endOffset the new log end offset, exclusive
    record Appended(long endOffset) implements ReplicaEvent {}

    /// None of the outstanding appends is in the log, because of a lack of space or, for an
    /// `AppendReplicated`, because the batches are invalid.
    ///
    /// @param outcome the error for the affected produce requests
    record AppendRejected(ProduceOutcome outcome) implements ReplicaEvent {

        /// Creates the event for a full disk.
        public AppendRejected(String reason) {
            this(new ProduceOutcome.LogDirFull(reason));
        }
    }

    /// A flush completed.
    ///
    /// @param durableEndOffset the end of the flushed records, exclusive
    record FlushDone(long durableEndOffset) implements ReplicaEvent {}

    /// A flush failed for lack of space for the log's metadata. A later flush may succeed.
    ///
    /// @param outcome the error for produce requests until then
    record FlushRejected(ProduceOutcome outcome) implements ReplicaEvent {

        /// Creates the event for a full disk.
        public FlushRejected(String reason) {
            this(new ProduceOutcome.LogDirFull(reason));
        }
    }

    /// A fetch must be delayed until a record at or above `offset` is readable.
    ///
    /// @param leaderEpoch the highest leader epoch that the client has seen
    /// @param allowFollower whether a follower may serve the fetch
    record ParkFetch(
            FetchTicket ticket,
            long offset,
            OptionalInt leaderEpoch,
            boolean allowFollower,
            IsolationLevel isolation)
            implements ReplicaEvent {}

    /// A delayed fetch was cancelled. Has no effect if the fetch has already completed.
    record UnparkFetch(FetchTicket ticket) implements ReplicaEvent {}

    /// A timer tick, delivered about every 50 ms while `ReplicaStateSnapshot.wantsTicks` is `true`.
    ///
    /// @param timeoutExtensionMs see [dev.weir.replica.Clocks#timeoutExtensionMs]
    record Tick(long timeoutExtensionMs) implements ReplicaEvent {

        /// Creates a tick on a healthy machine.
        public Tick() {
            this(0);
        }
    }

    /// The log or its directory failed, or an invariant was violated.
    ///
    /// @param readable see `ReplicaRole.Offline`
    record Failed(String reason, boolean readable) implements ReplicaEvent {}

    /// Shutdown has started. New produce requests are rejected, but pending ones may still
    /// complete.
    record Drain() implements ReplicaEvent {}

    /// The replica is closing. All pending requests complete with `Closed`.
    record Close() implements ReplicaEvent {}

    /// A message arrived from another replica. If it is a push, the replica takes ownership of its
    /// buffer.
    record Received(int fromNode, ReplicaMessage message) implements ReplicationEvent {}

    /// The stream of a lane to or from a node failed. Messages in flight may be lost.
    record LinkBroken(int node, ReplicationLane lane) implements ReplicationEvent {}

    /// The follower is still receiving one large message on a lane that it shares with `node`, and
    /// all later messages of the leader wait behind it. Both replicas get this event about every
    /// 400 ms while bytes keep arriving.
    record SlowTransfer(int node, ReplicationLane lane) implements ReplicationEvent {}

    /// A push stream cannot continue, because the log no longer contains the next offset or cannot
    /// be read.
    record PushFailed(int follower, ReplicationSessionId session) implements ReplicationEvent {}

    /// A [ReplicaEffect.ReadFingerprint] with the same `peer` and `open` has completed.
    record FingerprintRead(int peer, ReplicaMessage.OpenSession open, LogFingerprint fingerprint)
            implements ReplicationEvent {}

    /// A [ReplicaEffect.TruncateTo] has completed and is durable.
    ///
    /// @param logEnd the new log end offset, exclusive; at most the requested offset
    record Truncated(long logEnd) implements ReplicaEvent {}

    /// A [ReplicaEffect.TruncateTo] or [ReplicaEffect.ResetTo] has left the log unchanged, for lack
    /// of the space or other resources to quarantine its records.
    ///
    /// @param outcome the error that a write would get
    record TruncationRejected(ProduceOutcome outcome) implements ReplicaEvent {}

    /// A [ReplicaEffect.ResetTo] has completed and is durable.
    ///
    /// @param logStart the new start and end offset of the empty log
    record ResetDone(long logStart) implements ReplicaEvent {}

    /// The controller responded to a [ReplicaEffect.ProposeIsr], or the request was abandoned with
    /// an unknown outcome. This event may arrive late, twice or never.
    record IsrResponse(long proposalNumber, AlterIsrOutcome outcome) implements ReplicationEvent {}
}
