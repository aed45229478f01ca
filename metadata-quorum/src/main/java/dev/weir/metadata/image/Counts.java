// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

import java.util.HashMap;
import java.util.Map;

/// A map from keys to counts, in which an absent key has the count 0. Immutable.
///
/// @param byKey the nonzero counts, by key
public record Counts<K extends Comparable<K>>(PSortedMap<K, Long> byKey) {

    static <K extends Comparable<K>> Counts<K> empty() {
        return new Counts<K>(TreePMap.<K, Long>empty());
    }

    /// Returns the number for `key`, in logarithmic time.
    public long of(K key) {
        var count = byKey.get(key);
        return count == null ? 0 : count;
    }

    /// Returns the sum of all numbers, in linear time.
    public long total() {
        return byKey.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Collects changes, so that the immutable map is updated once per key. Not thread-safe.
    static final class Builder<K extends Comparable<K>> {
        private final Counts<K> before;
        private final Map<K, Long> changes = new HashMap<>();

        Builder(Counts<K> before) {
            this.before = before;
        }

        void add(K key, long change) {
            changes.put(key, changes.getOrDefault(key, 0L) + change);
        }

        Counts<K> build() {
            var next = before.byKey;
            for (var change : changes.entrySet()) {
                long count = before.of(change.getKey()) + change.getValue();
                next = count == 0 ? next.minus(change.getKey()) : next.plus(change.getKey(), count);
            }
            return changes.isEmpty() ? before : new Counts<>(next);
        }
    }
}
