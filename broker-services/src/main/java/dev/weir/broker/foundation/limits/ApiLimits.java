// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.log.producer.ProducerStates;

/// The size limits and timeouts that a node enforces on client requests and advertises to clients.
///
/// @param maxBatchBytes the maximum size of a record batch
/// @param maxMessageBytes the maximum size of a gRPC message
/// @param produceCreditBytes how many bytes a produce stream may send before its first response
/// @param streamIdleMs the idle time after which a stream is closed
/// @param maxSubscriptions the maximum number of subscriptions on one fetch stream
/// @param maxFetchCreditBytes the maximum outstanding credit of one fetch stream
/// @param maxRequestPartitions the maximum number of partitions that one request may create or name
/// @param maxReadBytes the maximum size of a unary read's response, in bytes of keys, values and
///   headers
public record ApiLimits(
        int maxBatchBytes,
        int maxMessageBytes,
        long produceCreditBytes,
        long streamIdleMs,
        int maxSubscriptions,
        long maxFetchCreditBytes,
        int maxRequestPartitions,
        int maxReadBytes) {

    /// The number of in-flight batches per producer and partition that duplicate detection covers.
    public static final int MAX_IN_FLIGHT_BATCHES = ProducerStates.MAX_BATCHES;

    /// Returns these limits with the fixed produce credit of streams that other nodes forward.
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

    /// Checks the number of partitions in a request.
    ///
    /// @throws ApiException `PARTITION_LIMIT` if it exceeds [#maxRequestPartitions]
    public void requirePartitions(int partitions) {
        if (partitions > maxRequestPartitions) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.PARTITION_LIMIT,
                                    "a request may contain at most "
                                            + maxRequestPartitions
                                            + " partitions, not "
                                            + partitions
                                            + "; split the request, or increase"
                                            + " request.partitions.max")
                            .with("limit", maxRequestPartitions)
                            .withViolation(
                                    "request.partitions.max", "at most " + maxRequestPartitions));
        }
    }

    /// How long a produce request waits for its acknowledgement, and a change for its commit, in
    /// milliseconds.
    public static final long ACK_TIMEOUT_MS = 30_000;

    /// The maximum number of in-flight requests on one produce stream. Beyond it, the stream is not
    /// read.
    public static final int MAX_PENDING_REQUESTS = 1024;

    /// The maximum number of requests queued for the threads that encode and decode structured
    /// records.
    public static final int MAX_WORKER_QUEUE_SIZE = 1024;
}
