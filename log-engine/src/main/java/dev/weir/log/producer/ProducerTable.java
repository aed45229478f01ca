// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/// Holds the producers of one [ProducerStates], and charges them to the node's budget.
///
/// Thread-safe, because the budget must free the memory of partitions that are idle or still
/// waiting for their first event. Other threads than the partition's writer only call [#evict],
/// which removes a whole entry. The lock is taken before the budget's, and never together with the
/// lock of another partition's table.
final class ProducerTable {

    /// The table is reallocated when a quarter of its entries, and at least this many, are gone.
    private static final int MIN_SHRINKAGE = 8;

    /// By producer id, least recently appended first.
    private LinkedHashMap<Long, ProducerEntry> entries = new LinkedHashMap<>(2);

    private int peakSize;
    private @Nullable ProducerStateBudget budget;
    private Consumer<LongPredicate> onShrunk = _ -> {};

    synchronized @Nullable ProducerEntry get(long producerId) {
        return entries.get(producerId);
    }

    synchronized int size() {
        return entries.size();
    }

    /// Returns a copy of the entries, least recently appended first.
    synchronized List<ProducerEntry> entries() {
        return new ArrayList<>(entries.values());
    }

    /// Adds or replaces a producer's entry as the most recent one. [#charge] must follow if the
    /// table is attached.
    synchronized void put(ProducerEntry entry, boolean hasOpenTransaction) {
        var previous = entries.putLast(entry.producerId, entry);
        entry.charge = previous == null ? null : previous.charge;
        entry.activeMs = entry.lastAppendMs;
        entry.hasOpenTransaction = hasOpenTransaction;
        peakSize = Math.max(peakSize, entries.size());
    }

    synchronized void remove(long producerId) {
        var entry = entries.remove(producerId);
        if (entry != null) {
            release(entry);
        }
    }

    /// Removes producers without an open transaction: first the expired ones, then the longest idle
    /// ones of the largest [large][ProducerStateBudget#LARGE_OWNER_DIVISOR] owners, and then the
    /// longest idle ones of any owner. The table must not be empty.
    synchronized void shrinkBy(int count) {
        long newestMs = entries.sequencedValues().getLast().lastAppendMs;
        int remaining = count;
        remaining -=
                removeLongestIdle(
                        remaining,
                        entry -> newestMs - entry.lastAppendMs >= ProducerStates.EXPIRATION_MS);
        remaining -= removeFromLargestOwners(remaining);
        var _ = removeLongestIdle(remaining, _ -> true);
    }

    /// Returns the number of removed producers, at most `count`.
    private int removeLongestIdle(int count, Predicate<ProducerEntry> isSelected) {
        var selected =
                entries.values().stream()
                        .filter(entry -> !entry.hasOpenTransaction && isSelected.test(entry))
                        .limit(count)
                        .toList();
        selected.forEach(entry -> remove(entry.producerId));
        return selected.size();
    }

    /// Returns the number of removed producers, at most `count`.
    private int removeFromLargestOwners(int count) {
        var byOwner = new HashMap<Integer, HashMap<Integer, ArrayDeque<ProducerEntry>>>();
        var sizes = new HashMap<Integer, Integer>();
        for (var entry : entries.values()) {
            if (!entry.hasOpenTransaction) {
                int tag = ProducerOwner.tagOf(entry.producerId);
                int owner = ProducerOwner.withoutClientId(tag);
                byOwner.computeIfAbsent(owner, _ -> new HashMap<>())
                        .computeIfAbsent(tag, _ -> new ArrayDeque<>())
                        .add(entry);
                sizes.merge(owner, 1, Integer::sum);
            }
        }
        var largest =
                new PriorityQueue<Integer>(
                        Comparator.<Integer>comparingInt(owner -> -sizes.getOrDefault(owner, 0))
                                .thenComparingInt(Integer::intValue));
        largest.addAll(sizes.keySet());
        int removed = 0;
        while (removed < count && !largest.isEmpty()) {
            int owner = largest.remove();
            int size = sizes.getOrDefault(owner, 0);
            if (size <= entries.size() / ProducerStateBudget.LARGE_OWNER_DIVISOR) {
                break;
            }
            var longest = new ArrayDeque<ProducerEntry>(0);
            for (var client : byOwner.getOrDefault(owner, new HashMap<>()).values()) {
                longest = client.size() > longest.size() ? client : longest;
            }
            remove(longest.removeFirst().producerId);
            if (sizes.merge(owner, -1, Integer::sum) > 0) {
                largest.add(owner);
            }
            removed++;
        }
        return removed;
    }

    /// Charges all entries to a budget, by the tags in their ids.
    ///
    /// @param listener see [ProducerStates#attach]
    synchronized void attach(ProducerStateBudget newBudget, Consumer<LongPredicate> listener) {
        budget = newBudget;
        onShrunk = listener;
        for (var entry : entries.values()) {
            var last = entry.batches.peekLast();
            charge(
                    entry.producerId,
                    ProducerOwner.UNKNOWN,
                    Math.min(
                            entry.lastAppendMs,
                            last == null ? Long.MAX_VALUE : last.timestampMs()));
        }
    }

    /// Releases all charges. Nothing is evicted for the budget afterwards.
    synchronized void detach() {
        entries.values().forEach(this::release);
        budget = null;
        onShrunk = _ -> {};
    }

    /// Updates a producer's charge after an append. Takes the budget's lock only for a new
    /// producer, a new owner, or the start or end of a transaction.
    synchronized void charge(long producerId, ProducerOwner writer, long activeMs) {
        var entry = entries.get(producerId);
        if (entry == null) {
            return;
        }
        entry.activeMs = activeMs;
        var charge = entry.charge;
        int tag = writer.tag();
        if (tag == ProducerOwner.NO_TAG) {
            tag = charge == null ? ProducerOwner.tagOf(producerId) : charge.tag();
        }
        if (charge == null
                || charge.tag() != tag
                || charge.hasOpenTransaction() != entry.hasOpenTransaction
                || charge.activeMs() > activeMs) {
            recharge(entry, tag, writer);
        }
    }

    /// Evicts the producer that the budget has selected. If the producer has written since it was
    /// charged, only updates its position in the order of eviction.
    synchronized void evict(ProducerStateBudget.Charge selected) {
        var entry = entries.get(selected.producerId());
        if (entry == null || entry.charge == null || entry.charge.serial() != selected.serial()) {
            return;
        }
        if (entry.hasOpenTransaction || entry.activeMs > selected.activeMs()) {
            recharge(entry, selected.tag(), ProducerOwner.UNKNOWN);
            return;
        }
        remove(entry.producerId);
        if (peakSize - entries.size() >= Math.max(MIN_SHRINKAGE, peakSize / 4)) {
            // A hash map never shrinks its array.
            entries = new LinkedHashMap<>(entries);
            peakSize = entries.size();
            onShrunk.accept(producerId -> get(producerId) != null);
        }
    }

    private void recharge(ProducerEntry entry, int tag, ProducerOwner writer) {
        if (budget != null) {
            entry.charge = budget.charge(this, entry, tag, writer);
        }
    }

    private void release(ProducerEntry entry) {
        if (budget != null && entry.charge != null) {
            budget.release(entry.charge);
        }
        entry.charge = null;
    }
}
