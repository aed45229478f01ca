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

/// What lies in a partition's mailbox.
sealed interface PartitionTask {

    /// For the replica to decide about.
    record Step(ReplicaEvent event) implements PartitionTask {}

    /// Somebody asks what the replica knows.
    ///
    /// @param result completed in the turn: what hangs on it goes on elsewhere
    record QueryReport(CompletableFuture<ReplicaReport> result) implements PartitionTask {}

    /// Somebody asks who writes here.
    ///
    /// @param result completed in the turn, as that of a [QueryReport]
    record QueryProducers(CompletableFuture<List<ActiveProducer>> result)
            implements PartitionTask {}

    /// The metadata says something new of the partition.
    ///
    /// @param config the log's settings
    record ApplyImage(LogConfig config, ReplicaEvent.ImageChanged image) implements PartitionTask {}

    /// What the topic does not keep any more may go.
    record Clean() implements PartitionTask {}

    /// The log start was written down, or not.
    record LogStartCheckpointed(LogStartCheckpoint checkpoint) implements PartitionTask {}

    /// A piece of a pass over the log is done.
    record CompactionStepDone() implements PartitionTask {}

    /// The cleaner, which was busy, has time for this log.
    record CompactionSlot() implements PartitionTask {}

    /// Delays an offset lookup for a pending flush; see [dev.weir.replica.core.FlushWaiters].
    ///
    /// @param endOffset the log end offset when the lookup arrived
    /// @param lookup runs exactly once, in a turn
    record AwaitFlush(long endOffset, Runnable lookup) implements PartitionTask {}

    /// A flush slot is this partition's.
    record FlushSlot() implements PartitionTask {}

    /// A flush has run.
    record FlushCompleted(FlushTicket ticket) implements PartitionTask {}

    /// A truncation or reset is durable.
    record TruncationDone(ReplicaEvent outcome) implements PartitionTask {}

    /// A truncation or reset ended early.
    record TruncationFailed(RuntimeException failure) implements PartitionTask {}

    /// A feed may go on.
    ///
    /// @param linkWritable the link admits pushes again; otherwise it is only the feed's turn again
    record PushResumed(FollowerPushStream stream, boolean linkWritable) implements PartitionTask {}

    /// A feed's cold read is done.
    record PushReadDone(FollowerPushStream stream, ReadResult result) implements PartitionTask {}

    /// A feed's cold read failed.
    record PushReadFailed(FollowerPushStream stream, RuntimeException failure)
            implements PartitionTask {}

    /// A feed cannot go on.
    record PushEnded(FollowerPushStream stream) implements PartitionTask {}
}
