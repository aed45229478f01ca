// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.fetch.FetchSubscription;
import dev.weir.broker.limits.MemoryBudget;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Holds the subscriptions of one fetch stream by id, and charges each to the node's memory budget
/// for subscriptions.
///
/// Not thread-safe.
final class StreamSubscriptions {

    /// The estimated heap of a subscription and its parked or forwarded read.
    private static final int SUBSCRIPTION_BYTES = 640;

    private final MemoryBudget budget;
    private final Map<Integer, FetchSubscription> byId = new HashMap<>();

    StreamSubscriptions(MemoryBudget budget) {
        this.budget = budget;
    }

    /// Adds a subscription whose id is not in use.
    ///
    /// @throws ApiException `SUBSCRIPTION_LIMIT` if the budget is used up
    void add(FetchSubscription subscription) {
        if (!budget.tryAcquire(heapBytes(subscription))) {
            long limit = budget.limitBytes() / SUBSCRIPTION_BYTES;
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.SUBSCRIPTION_LIMIT,
                                    "the node has memory for about %d subscriptions on all streams; close unused readers, or increase WEIR_HEAP"
                                            .formatted(limit))
                            .with("limit", limit)
                            .withViolation(
                                    "in.flight.memory.percent",
                                    "about " + limit + " subscriptions"));
        }
        byId.put(subscription.id(), subscription);
    }

    /// Removes the subscription with this id, and returns it.
    @Nullable FetchSubscription remove(int id) {
        var subscription = byId.get(id);
        if (subscription != null) {
            remove(subscription);
        }
        return subscription;
    }

    /// Removes a subscription, unless another one has taken its id.
    void remove(FetchSubscription subscription) {
        if (byId.remove(subscription.id(), subscription)) {
            budget.release(heapBytes(subscription));
        }
    }

    /// Ends and removes all subscriptions.
    void endAll() {
        for (var subscription : List.copyOf(byId.values())) {
            subscription.end();
            remove(subscription);
        }
    }

    int size() {
        return byId.size();
    }

    boolean isEmpty() {
        return byId.isEmpty();
    }

    private static long heapBytes(FetchSubscription subscription) {
        return SUBSCRIPTION_BYTES + 2L * subscription.source().rack().length();
    }
}
