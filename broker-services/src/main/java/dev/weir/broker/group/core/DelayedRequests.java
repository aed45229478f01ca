// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.core.GroupCoordinatorShard.Input;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// The requests of one shard that wait for the outcome of a transaction, oldest first.
///
/// An application learns that its transaction is committed before the group does. Its next request
/// waits so that it sees the transaction's offsets.
///
/// Not thread-safe: owned by [GroupTransactions].
final class DelayedRequests {

    /// Short, because the responses of a Kafka connection are ordered.
    static final long MAX_DELAY_MS = 1_500;

    /// With more requests, the oldest stop waiting.
    static final int MAX_REQUESTS = 1_024;

    private record Delayed(Input input, long deadlineMs) {}

    private final ArrayDeque<Delayed> requests = new ArrayDeque<>();

    boolean isEmpty() {
        return requests.isEmpty();
    }

    void add(Input input, long nowMs) {
        requests.add(new Delayed(input, nowMs + MAX_DELAY_MS));
    }

    /// Removes the requests that need not wait any longer.
    List<Input> takeReady(Predicate<Input> isReady) {
        var taken = new ArrayList<Input>();
        for (var iterator = requests.iterator(); iterator.hasNext(); ) {
            var input = iterator.next().input;
            if (isReady.test(input)) {
                taken.add(input);
                iterator.remove();
            }
        }
        return taken;
    }

    /// Removes the requests that have waited too long or exceed the limit.
    List<Input> takeExpired(long nowMs) {
        var taken = new ArrayList<Input>();
        while (deadlineMs() <= nowMs || requests.size() > MAX_REQUESTS) {
            taken.add(requests.remove().input);
        }
        return taken;
    }

    /// Returns the monotonic time at which the next request expires, or [Long#MAX_VALUE].
    long deadlineMs() {
        return requests.isEmpty() ? Long.MAX_VALUE : requests.getFirst().deadlineMs;
    }
}
