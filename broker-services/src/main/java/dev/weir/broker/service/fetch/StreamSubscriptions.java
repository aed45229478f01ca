// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Holds the partition subscriptions of one gRPC fetch stream by id. Each subscription counts
/// against the client's share of the node's memory for subscriptions.
///
/// Not thread-safe.
final class StreamSubscriptions {

    /// The estimated heap of a subscription and its parked or forwarded read.
    private static final int SUBSCRIPTION_BYTES = 640;

    private final MemoryBudget budget;
    private final int maxSubscriptions;
    private final Map<Integer, FetchSubscription> byId = new HashMap<>();

    StreamSubscriptions(MemoryBudget budget, int maxSubscriptions) {
        this.maxSubscriptions = maxSubscriptions;
        this.budget = budget;
    }

    /// Adds a subscription whose id is not in use.
    ///
    /// @throws ApiException `SUBSCRIPTION_LIMIT` if the stream is full or the budget is used up
    void add(FetchSubscription subscription) {
        if (byId.size() >= maxSubscriptions) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.SUBSCRIPTION_LIMIT,
                                    "the stream has reached its limit of %d subscriptions; open another stream, or increase stream.subscriptions.max"
                                            .formatted(maxSubscriptions))
                            .with("limit", maxSubscriptions)
                            .withViolation(
                                    "stream.subscriptions.max",
                                    "at most " + maxSubscriptions + " subscriptions"));
        }
        if (!budget.tryAcquireWithinShare(heapBytes(subscription))) {
            long limit = budget.limitBytes() / SUBSCRIPTION_BYTES;
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.SUBSCRIPTION_LIMIT,
                                    "the node has memory for about %d subscriptions on all streams, and this user's share is used up; close unused readers, or increase WEIR_HEAP"
                                            .formatted(limit))
                            .with("limit", limit)
                            .withViolation(
                                    "in.flight.memory.percent",
                                    "about " + limit + " subscriptions"));
        }
        byId.put(subscription.id(), subscription);
    }

    /// Ends and removes the subscription with this id, if there is one.
    void end(int id) {
        var subscription = byId.remove(id);
        if (subscription != null) {
            subscription.end();
            budget.release(heapBytes(subscription));
        }
    }

    void endAll() {
        List.copyOf(byId.keySet()).forEach(this::end);
    }

    boolean isEmpty() {
        return byId.isEmpty();
    }

    private static long heapBytes(FetchSubscription subscription) {
        return SUBSCRIPTION_BYTES + 2L * subscription.rack().length();
    }
}
