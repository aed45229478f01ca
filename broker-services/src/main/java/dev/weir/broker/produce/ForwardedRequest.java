// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.produce.core.ForwardEffect.Failure;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.Acks;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// The data, options and result listener of a produce batch that is being forwarded to its
/// partition's leader.
///
/// Its mutable state is accessed only in the serial executor of its [ProduceForwarder].
final class ForwardedRequest {

    final String topic;
    final int partition;
    final ByteBuffer batch;
    final Acks acks;
    final long deadlineMs;
    final boolean keepsOffsets;
    final ProduceBatchListener listener;
    @Nullable ApiError lastRejection;

    /// @param topic the topic name, for error messages
    /// @param batch the whole batch, from index 0 to the limit
    ForwardedRequest(
            String topic,
            int partition,
            ByteBuffer batch,
            ProduceSession.Options options,
            ProduceBatchListener listener) {
        this.topic = topic;
        this.partition = partition;
        this.batch = batch;
        this.acks = options.acks();
        this.deadlineMs = options.deadlineMs();
        this.keepsOffsets = options.keepsOffsets();
        this.listener = listener;
    }

    /// Returns the batch's producer id, or -1 if the batch is not idempotent.
    long producerId() {
        if (batch.limit() < RecordBatchFormat.HEADER_BYTES) {
            return -1;
        }
        var header = RecordBatch.peek(batch, 0);
        return header.hasProducerId() ? header.producerId() : -1;
    }

    PartitionErrors errors() {
        return new PartitionErrors(topic, partition, OptionalInt.empty());
    }

    ApiError error(Failure failure) {
        return switch (failure) {
            case LEADER_ERROR, NO_LEADER -> {
                var last = lastRejection;
                yield last == null ? errors().noLeader() : last;
            }
            case DELETED -> TopicErrors.deleted(topic);
            case STOPPING -> StreamErrors.stopping();
            case UNKNOWN ->
                    ApiError.of(
                            ErrorReason.OUTCOME_UNKNOWN,
                            "the records were sent to the leader of "
                                    + topic
                                    + "-"
                                    + partition
                                    + " but no response was received; they may or may not be"
                                    + " stored");
        };
    }
}
