// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;

/// Builds the `NODE_OVERLOADED` errors for valid requests that the node has no capacity for. Each
/// error names the limit that was reached.
public final class OverloadErrors {

    private OverloadErrors() {}

    /// Returns the error for a search whose matches do not fit into the memory for records.
    public static ApiError ofMatches(long matchBytes) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node has no memory for %d bytes of search results; retry, or request fewer records"
                                .formatted(matchBytes))
                .withViolation("WEIR_HEAP", "the user's share of the memory for fetched records");
    }

    /// Returns the error for an exhausted request memory budget.
    public static ApiError ofMemory(MemoryBudget budget) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node's memory limit for in-flight requests is reached, or this user's"
                                + " share of it; retry")
                .withViolation(
                        "in.flight.memory.percent",
                        "at most " + budget.limitBytes() + " bytes in flight");
    }

    /// Returns the error for a call that does not fit into the memory for connections.
    public static ApiError ofCalls() {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node has no memory for another call of this user; close unused streams"
                                + " and connections, or increase WEIR_HEAP")
                .withViolation("WEIR_HEAP", "the user's share of the memory for connections");
    }

    /// Returns the error for a response that does not fit into the memory for responses.
    public static ApiError ofResponses(ResponseMemoryLimiter memory, long responseBytes) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node has no memory for a response of %d bytes; retry, request less, or increase WEIR_HEAP"
                                .formatted(responseBytes))
                .withViolation(
                        "in.flight.memory.percent",
                        "at most " + memory.maxResponseBytes() + " bytes in one response");
    }

    /// Returns the error for a compiled record filter that does not fit into its owner's memory.
    public static ApiError ofFilter(long filterBytes) {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "the node has no memory for a filter of %d bytes; close unused streams, simplify the filter's patterns, or increase WEIR_HEAP"
                                .formatted(filterBytes))
                .withViolation("WEIR_HEAP", "the user's share of the memory for subscriptions");
    }

    /// Returns the error for a full queue of the threads that encode and decode structured records.
    public static ApiError ofWorkers() {
        return ApiError.of(
                        ErrorReason.NODE_OVERLOADED,
                        "too many requests are queued for record encoding or decoding; retry")
                .withViolation(
                        "worker.threads",
                        "at most " + ApiLimits.MAX_WORKER_QUEUE_SIZE + " queued requests");
    }
}
