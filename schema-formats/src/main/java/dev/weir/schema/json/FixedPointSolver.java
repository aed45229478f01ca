// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import static java.util.Objects.requireNonNull;

import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;

/// Decides claims that depend on each other in cycles, such as the compatibility of recursive
/// types, without recursion. Not thread-safe.
///
/// A claim is assumed to hold until its evaluation fails. A failure is final, and the claims that
/// relied on the assumption are evaluated again. In the end, every claim that holds relies only on
/// claims that hold.
///
/// @param <K> a claim
/// @param <R> the result of an evaluation
final class FixedPointSolver<K, R> {

    private static final int CLAIM_STEPS = 32;

    private final class Entry {
        final K claim;
        final int sequence = entries.size();
        final List<Entry> dependents = new ArrayList<>(1);
        R result = success;

        Entry(K claim) {
            this.claim = claim;
        }
    }

    private final R success;
    private final WorkBudget budget;
    private final Map<K, Entry> entries = new HashMap<>();
    private final TreeSet<Entry> pending =
            new TreeSet<>(Comparator.comparingInt(entry -> entry.sequence));
    private @Nullable Entry current;

    FixedPointSolver(R success, WorkBudget budget) {
        this.success = success;
        this.budget = budget;
    }

    /// Returns the final result of a claim. `evaluate` calls [#assume] for the claims it relies on.
    R solve(K claim, Function<K, R> evaluate) {
        Entry root = entry(claim);
        while (!pending.isEmpty()) {
            // The newest claim is first, so a parent is repeated once for all its failed children.
            Entry next = pending.removeLast();
            if (next.result.equals(success)) {
                current = next;
                next.result = evaluate.apply(next.claim);
                if (!next.result.equals(success)) {
                    pending.addAll(next.dependents);
                }
            }
        }
        return root.result;
    }

    /// Returns the failure of a claim if one is known, and otherwise success.
    R assume(K claim) {
        Entry entry = entry(claim);
        entry.dependents.add(requireNonNull(current));
        return entry.result;
    }

    private Entry entry(K claim) {
        budget.spend(2);
        Entry entry = entries.get(claim);
        if (entry == null) {
            budget.spend(CLAIM_STEPS);
            entry = new Entry(claim);
            entries.put(claim, entry);
            pending.add(entry);
        }
        return entry;
    }
}
