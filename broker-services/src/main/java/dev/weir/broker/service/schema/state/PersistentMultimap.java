// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/// An immutable map from a key to a sorted set of values. A change takes logarithmic time, and its
/// result shares most of its memory with the original.
record PersistentMultimap<K extends Comparable<K>, V extends Comparable<V>>(
        PSortedMap<K, PSortedSet<V>> byKey) {

    static <K extends Comparable<K>, V extends Comparable<V>> PersistentMultimap<K, V> empty() {
        return new PersistentMultimap<>(TreePMap.<K, PSortedSet<V>>empty());
    }

    PSortedSet<V> get(K key) {
        var values = byKey.get(key);
        return values == null ? TreePSet.<V>empty() : values;
    }

    /// Returns a map in which `key` has `value` if and only if `isPresent`.
    PersistentMultimap<K, V> with(K key, V value, boolean isPresent) {
        var values = isPresent ? get(key).plus(value) : get(key).minus(value);
        return new PersistentMultimap<>(
                values.isEmpty() ? byKey.minus(key) : byKey.plus(key, values));
    }
}
