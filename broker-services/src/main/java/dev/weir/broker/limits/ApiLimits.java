// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.log.producer.ProducerStates;

/// The limits that callers are held to and told about.
///
/// @param maxBatchBytes largest record batch, in bytes
/// @param maxMessageBytes largest gRPC message, in bytes
/// @param produceCreditBytes what a produce stream may send before its first answer
/// @param streamIdleMs silence after which a stream ends
/// @param maxSubscriptions subscriptions of one fetch stream
/// @param maxFetchCreditBytes outstanding credit of one fetch stream
/// @param maxRequestPartitions partitions that one request may create or name
/// @param maxReadBytes largest answer of a unary read, in bytes of keys, values and headers
public record ApiLimits(
        int maxBatchBytes,
        int maxMessageBytes,
        long produceCreditBytes,
        long streamIdleMs,
        int maxSubscriptions,
        long maxFetchCreditBytes,
        int maxRequestPartitions,
        int maxReadBytes) {

    /// Unanswered batches of one producer in one partition that duplicate detection covers.
    public static final int MAX_IN_FLIGHT_BATCHES = ProducerStates.MAX_BATCHES;

    /// The same for other nodes' forwarded streams, whose credit both sides know.
    public ApiLimits forForwarding(long creditBytes) {
        return new ApiLimits(
                maxBatchBytes,
                maxMessageBytes,
                creditBytes,
                streamIdleMs,
                maxSubscriptions,
                maxFetchCreditBytes,
                maxRequestPartitions,
                maxReadBytes);
    }

    /// Refuses a request for too many partitions.
    ///
    /// @throws ApiException `PARTITION_LIMIT`
    public void requirePartitions(int partitions) {
        if (partitions > maxRequestPartitions) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.PARTITION_LIMIT,
                                    "one request asks for at most "
                                            + maxRequestPartitions
                                            + " partitions, not "
                                            + partitions)
                            .with("limit", maxRequestPartitions)
                            .withViolation(
                                    "request.partitions.max", "at most " + maxRequestPartitions));
        }
    }

    /// How long a produce waits for its acknowledgement, and a change for its commit, in
    /// milliseconds.
    public static final long ACK_TIMEOUT_MS = 30_000;

    /// Unanswered requests of one produce stream; beyond it the stream is not read.
    public static final int MAX_PENDING_REQUESTS = 1024;

    /// Requests in line for the threads that encode and decode structured records.
    public static final int MAX_WORKER_QUEUE_SIZE = 1024;
}
