// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.ReadResult;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaReport;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A message in a partition's mailbox: an event for the replica state machine, a query, or the
/// result of background work.
sealed interface PartitionTask {

    /// An event for the replica state machine.
    record Step(ReplicaEvent event) implements PartitionTask {}

    /// Requests a diagnostic report.
    ///
    /// @param result completed on the mailbox thread, so dependent work must run elsewhere
    record QueryReport(CompletableFuture<ReplicaReport> result) implements PartitionTask {}

    /// Requests the partition's active producers.
    ///
    /// @param result completed on the mailbox thread, as for [QueryReport]
    record QueryProducers(CompletableFuture<List<ActiveProducer>> result)
            implements PartitionTask {}

    /// Applies new metadata for the partition.
    ///
    /// @param config the log's settings
    record ApplyImage(LogConfig config, ReplicaEvent.ImageChanged image) implements PartitionTask {}

    /// Runs retention and compaction.
    record Clean() implements PartitionTask {}

    /// The write of the log start checkpoint has finished, successfully or not.
    record LogStartCheckpointed(LogStartCheckpoint checkpoint) implements PartitionTask {}

    /// A compaction step has finished.
    record CompactionStepDone() implements PartitionTask {}

    /// The log was granted the compaction permit that it was waiting for.
    record CompactionSlot() implements PartitionTask {}

    /// Delays an offset lookup for a pending flush; see [dev.weir.replica.core.FlushWaiters].
    ///
    /// @param endOffset the log end offset when the lookup arrived
    /// @param lookup runs exactly once, in a turn
    record AwaitFlush(long endOffset, Runnable lookup) implements PartitionTask {}

    /// The partition was granted a flush slot.
    record FlushSlot() implements PartitionTask {}

    /// A flush has finished, successfully or not.
    record FlushCompleted(FlushTicket ticket) implements PartitionTask {}

    /// A truncation or reset is durable.
    record TruncationDone(ReplicaEvent outcome) implements PartitionTask {}

    /// A truncation or reset failed.
    record TruncationFailed(RuntimeException failure) implements PartitionTask {}

    /// A push stream may resume.
    ///
    /// @param linkWritable `true` if the link has become writable; `false` if the stream had only
    ///   yielded to other events
    record PushResumed(FollowerPushStream stream, boolean linkWritable) implements PartitionTask {}

    /// A push stream's disk read has completed.
    record PushReadDone(FollowerPushStream stream, ReadResult result) implements PartitionTask {}

    /// A push stream's disk read failed.
    record PushReadFailed(FollowerPushStream stream, RuntimeException failure)
            implements PartitionTask {}

    /// A push stream cannot continue.
    record PushEnded(FollowerPushStream stream) implements PartitionTask {}
}
