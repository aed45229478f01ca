// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.LeaderErrors;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.produce.core.ForwardedBatch;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;

/// A submitted batch that is being forwarded to its partition's leader.
///
/// Its mutable state is accessed only in the serial executor of its [ProduceForwarder].
final class ForwardedRequest extends ForwardedBatch {

    final SubmittedBatch batch;

    /// The whole batch, from index 0 to the limit.
    final ByteBuffer bytes;

    @Nullable ApiError lastRejection;

    ForwardedRequest(SubmittedBatch batch, ByteBuffer bytes, long nowMs) {
        super(producerId(bytes), batch.options.deadlineMs(), nowMs);
        this.batch = batch;
        this.bytes = bytes;
    }

    /// Returns the batch's producer id, or -1 if the batch is not idempotent.
    private static long producerId(ByteBuffer bytes) {
        if (bytes.limit() < RecordBatchFormat.HEADER_BYTES) {
            return -1;
        }
        var header = RecordBatch.peek(bytes, 0);
        return header.hasProducerId() ? header.producerId() : -1;
    }

    /// Fails the batch with `error`, or with `OUTCOME_UNKNOWN` if it may be stored.
    ///
    /// @param error null to report the last rejection, as [LeaderErrors#forCaller] describes
    void fail(@Nullable ApiError error) {
        if (mayBeStored()) {
            batch.reject(
                    ApiError.of(
                            ErrorReason.OUTCOME_UNKNOWN,
                            "the records were sent to the leader of "
                                    + batch.topic
                                    + "-"
                                    + batch.partition.partition()
                                    + " but no response was received; they may or may not be"
                                    + " stored"));
        } else {
            batch.reject(
                    error == null ? LeaderErrors.forCaller(lastRejection, batch.errors()) : error);
        }
    }
}
