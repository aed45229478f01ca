// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Chooses among several queues so that each gets the same amount of service time, however long its
/// items take (Shreedhar and Varghese, "Efficient Fair Queuing Using Deficit Round Robin", 1995).
///
/// The queues are served in rotation, and each round credits a queue with one quantum of time. The
/// cost of an item is known only after it has run, so a queue can overdraw its credit. It is then
/// skipped until later rounds have repaid the difference. An empty queue is removed once it owes
/// nothing, so it cannot save up credit.
///
/// Not thread-safe.
///
/// @param <K> the key of a queue
/// @param <Q> the type of the queues
final class DeficitRoundRobin<K, Q> {
    private final long quantumNs;
    private final Supplier<Q> newQueue;
    private final Predicate<Q> isEmpty;
    private final SequencedMap<K, Account<Q>> rotation = new LinkedHashMap<>();

    private static final class Account<Q> {
        final Q queue;
        long creditNs;

        Account(Q queue, long creditNs) {
            this.queue = queue;
            this.creditNs = creditNs;
        }
    }

    DeficitRoundRobin(long quantumNs, Supplier<Q> newQueue, Predicate<Q> isEmpty) {
        this.quantumNs = quantumNs;
        this.newQueue = newQueue;
        this.isEmpty = isEmpty;
    }

    /// Returns the queue with the given key. A new queue starts at the end of the rotation.
    Q queueOf(K key) {
        return accountOf(key).queue;
    }

    /// Returns the queue whose turn it is, which is not empty. At least one queue must have an
    /// item.
    Map.Entry<K, Q> next() {
        return nextExcept(Set.of());
    }

    /// Like [#next], but passes over some queues without crediting them. Another must have an item.
    Map.Entry<K, Q> nextExcept(Set<K> excluded) {
        while (true) {
            var first = rotation.firstEntry();
            var account = first.getValue();
            if (excluded.contains(first.getKey())) {
                rotation.putLast(first.getKey(), account);
            } else if (account.creditNs <= 0) {
                account.creditNs += quantumNs;
                rotation.putLast(first.getKey(), account);
            } else if (isEmpty.test(account.queue)) {
                rotation.remove(first.getKey());
            } else {
                return Map.entry(first.getKey(), account.queue);
            }
        }
    }

    /// Deducts the time that an item has taken from the credit of its queue.
    void charge(K key, long costNs) {
        accountOf(key).creditNs -= costNs;
    }

    /// Removes all queues and their debts.
    void clear() {
        rotation.clear();
    }

    private Account<Q> accountOf(K key) {
        return rotation.computeIfAbsent(key, _ -> new Account<>(newQueue.get(), quantumNs));
    }
}
