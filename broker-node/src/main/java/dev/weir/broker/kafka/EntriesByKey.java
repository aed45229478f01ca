// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Detects duplicate entries in a Kafka request, such as two entries for the same topic. The caller
/// defines which part of an entry is its key.
///
/// It uses sorted sets instead of hash sets, so the time per entry stays logarithmic even if a
/// client sends keys with colliding hash codes. Immutable.
///
/// @param <E> the type of the entries
public final class EntriesByKey<E> {

    private final List<E> distinct = new ArrayList<>();
    private final Set<E> repeated;

    /// Groups entries by key.
    ///
    /// @param keyOrder returns 0 for entries with equal keys
    public EntriesByKey(Iterable<E> entries, Comparator<E> keyOrder) {
        repeated = new TreeSet<>(keyOrder);
        var seen = new TreeSet<>(keyOrder);
        for (var entry : entries) {
            if (seen.add(entry)) {
                distinct.add(entry);
            } else {
                repeated.add(entry);
            }
        }
    }

    /// Returns the first entry of each key, in the order of the request.
    public List<E> distinct() {
        return Collections.unmodifiableList(distinct);
    }

    /// Returns whether the request has more than one entry with the key of `entry`.
    public boolean isRepeated(E entry) {
        return repeated.contains(entry);
    }
}
