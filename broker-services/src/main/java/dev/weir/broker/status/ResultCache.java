// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// The last few answers, for questions that many ask: an answer holds as long as its key is the
/// same.
///
/// **Threading:** any thread.
///
/// @param <K> all that an answer follows from
final class ResultCache<K, V> {

    private static final int MAX_ENTRIES = 16;

    private final Map<K, V> results =
            new LinkedHashMap<>(MAX_ENTRIES, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
                    return size() > MAX_ENTRIES;
                }
            };

    synchronized Optional<V> get(K key) {
        return Optional.ofNullable(results.get(key));
    }

    /// @return the answer
    synchronized V put(K key, V result) {
        results.put(key, result);
        return result;
    }
}
