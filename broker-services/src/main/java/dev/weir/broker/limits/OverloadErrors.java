// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;

/// The refusals of a request that is in order, by a node that has too much to do: each names the
/// limit that was reached.
public final class OverloadErrors {

    private OverloadErrors() {}

    /// No more bytes of requests may be here.
    public static ApiError ofMemory(MemoryBudget budget) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node holds as many bytes of requests as it may; repeat")
                .withViolation(
                        "in.flight.memory.percent",
                        "at most " + budget.limitBytes() + " bytes in flight");
    }

    /// A response does not fit into the memory for responses.
    public static ApiError ofResponses(ResponseMemory memory, long responseBytes) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node has no memory for a response of %d bytes; retry, request less, or increase WEIR_HEAP"
                                .formatted(responseBytes))
                .withViolation(
                        "in.flight.memory.percent",
                        "at most " + memory.maxResponseBytes() + " bytes in one response");
    }

    /// The threads that encode and decode structured records have too much in line.
    public static ApiError ofWorkers() {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "too many requests wait to be encoded or decoded; repeat")
                .withViolation(
                        "worker.threads",
                        "at most "
                                + ApiLimits.MAX_WORKER_QUEUE_SIZE
                                + " requests in line for them");
    }
}
