// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.ReadResult;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.status.ReplicaDiagnostics;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A message in a partition's mailbox: an event for the replica state machine, a query, or the
/// result of background work.
sealed interface PartitionMailboxMessage {

    /// An event for the replica state machine.
    record Step(ReplicaEvent event) implements PartitionMailboxMessage {}

    /// Requests a diagnostic report.
    ///
    /// @param result completed on the mailbox thread, so dependent work must run elsewhere
    record QueryReport(CompletableFuture<ReplicaDiagnostics> result)
            implements PartitionMailboxMessage {}

    /// Requests the partition's active producers.
    ///
    /// @param result completed on the mailbox thread, as for [QueryReport]
    record QueryProducers(CompletableFuture<List<ActiveProducer>> result)
            implements PartitionMailboxMessage {}

    /// Applies new metadata for the partition.
    ///
    /// @param config the log's settings
    record ApplyImage(LogConfig config, ReplicaEvent.ImageChanged image)
            implements PartitionMailboxMessage {}

    /// Runs retention and compaction.
    record Clean() implements PartitionMailboxMessage {}

    /// Makes a leader send a push to each follower, which responds with an acknowledgement.
    record RequestAcks() implements PartitionMailboxMessage {}

    /// Like [Clean], but first frees the preallocated space of the active segment.
    record FreeSpace() implements PartitionMailboxMessage {}

    /// The write of the log start checkpoint has finished, successfully or not.
    record LogStartCheckpointed(LogStartCheckpoint checkpoint) implements PartitionMailboxMessage {}

    /// A compaction step has finished.
    record CompactionStepDone() implements PartitionMailboxMessage {}

    /// The log was granted the compaction permit that it was waiting for.
    record CompactionSlot() implements PartitionMailboxMessage {}

    /// Delays an offset lookup for a pending flush; see
    /// [dev.weir.replica.core.status.LookupsAwaitingFlush].
    ///
    /// @param endOffset the log end offset when the lookup arrived
    /// @param lookup runs exactly once, in a turn
    record AwaitFlush(long endOffset, Runnable lookup) implements PartitionMailboxMessage {}

    /// The partition was granted a flush slot.
    record FlushSlot() implements PartitionMailboxMessage {}

    /// A flush has finished, successfully or not.
    record FlushCompleted(FlushTicket ticket) implements PartitionMailboxMessage {}

    /// A truncation or reset is durable.
    record TruncationDone(ReplicaEvent outcome) implements PartitionMailboxMessage {}

    /// A truncation or reset failed.
    record TruncationFailed(RuntimeException failure) implements PartitionMailboxMessage {}

    /// A push stream may resume.
    ///
    /// @param linkWritable `true` if the link has become writable; `false` if the stream had only
    ///   yielded to other events
    record PushResumed(FollowerPushStream stream, boolean linkWritable)
            implements PartitionMailboxMessage {}

    /// A catch-up throttle has made a grant, which is used at the end of the turn.
    record ThrottleGranted() implements PartitionMailboxMessage {}

    /// A push stream's disk read has completed.
    record PushReadDone(FollowerPushStream stream, ReadResult result)
            implements PartitionMailboxMessage {}

    /// A push stream's disk read failed.
    record PushReadFailed(FollowerPushStream stream, RuntimeException failure)
            implements PartitionMailboxMessage {}

    /// A push stream cannot continue.
    record PushEnded(FollowerPushStream stream) implements PartitionMailboxMessage {}

    /// Has the partition process the event of [PartitionEventProcessor#tryDefer].
    record ProcessDeferred() implements PartitionMailboxMessage {}
}
