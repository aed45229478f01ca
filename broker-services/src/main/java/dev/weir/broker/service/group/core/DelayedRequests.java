// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.function.Predicate;

/// Holds the requests that a group coordinator delays until it learns the outcome of a transaction,
/// oldest first.
///
/// An application can learn that its transaction has committed before the group coordinator does.
/// If the coordinator served the application's next request at once, the request would not see the
/// offsets that the transaction committed.
///
/// Not thread-safe: owned by [GroupTransactions].
final class DelayedRequests {

    /// Short, because the responses of a Kafka connection are ordered.
    static final long MAX_DELAY_MS = 1_500;

    /// With more requests, the oldest stop waiting.
    static final int MAX_REQUESTS = 1_024;

    /// Has identity, because equal requests can wait together.
    private static final class Delayed {
        final Input input;
        final long deadlineMs;

        Delayed(Input input, long deadlineMs) {
            this.input = input;
            this.deadlineMs = deadlineMs;
        }
    }

    private final SequencedSet<Delayed> requests = new LinkedHashSet<>();

    /// The same requests by group id. No queue is empty.
    private final Map<String, ArrayDeque<Delayed>> byGroup = new HashMap<>();

    boolean isEmpty() {
        return requests.isEmpty();
    }

    boolean contains(String group) {
        return byGroup.containsKey(group);
    }

    void add(Input input, long nowMs) {
        var request = new Delayed(input, nowMs + MAX_DELAY_MS);
        requests.add(request);
        byGroup.computeIfAbsent(input.group(), _ -> new ArrayDeque<>()).add(request);
    }

    /// Removes the requests of one group that need not wait any longer. Visits no others.
    List<Input> takeReady(String group, Predicate<Input> isReady) {
        var waiting = byGroup.remove(group);
        if (waiting == null) {
            return List.of();
        }
        var taken = new ArrayList<Input>();
        for (var request : waiting) {
            if (isReady.test(request.input)) {
                taken.add(request.input);
                requests.remove(request);
            } else {
                byGroup.computeIfAbsent(group, _ -> new ArrayDeque<>()).add(request);
            }
        }
        return taken;
    }

    /// Removes the requests that have waited too long or exceed the limit.
    List<Input> takeExpired(long nowMs) {
        var taken = new ArrayList<Input>();
        while (deadlineMs() <= nowMs || requests.size() > MAX_REQUESTS) {
            var input = requests.removeFirst().input;
            var waiting = Objects.requireNonNull(byGroup.get(input.group()));
            waiting.removeFirst();
            if (waiting.isEmpty()) {
                byGroup.remove(input.group());
            }
            taken.add(input);
        }
        return taken;
    }

    /// Returns the monotonic time at which the next request expires, or [Long#MAX_VALUE].
    long deadlineMs() {
        return requests.isEmpty() ? Long.MAX_VALUE : requests.getFirst().deadlineMs;
    }
}
