// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.security.core.Visibility;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/// A small LRU cache for the results of frequently repeated diagnostic queries. Entries never
/// expire, so the key must include every input of the query other than the caller's permissions.
///
/// The cache handles permissions itself. While a query runs, the cache records each topic and group
/// that the query checks, and whether the caller may see it ([Visibility]). Another caller gets the
/// cached result only if it has the same access to all of those topics and groups.
///
/// Thread-safe.
public final class ResultCache<K, V> {
    private static final int MAX_ENTRIES = 16;

    private record Cached<V>(V result, Map<String, Boolean> topics, Map<String, Boolean> groups) {}

    private final LinkedHashMap<K, Cached<V>> entries =
            new LinkedHashMap<>(MAX_ENTRIES, 0.75f, true);

    /// Returns the cached result, if there is one that is valid for `visibility`.
    public Optional<V> get(K key, Visibility visibility) {
        Cached<V> entry;
        synchronized (this) {
            entry = entries.get(key);
        }
        return entry != null
                        && agrees(entry.topics, visibility.topics())
                        && agrees(entry.groups, visibility.groups())
                ? Optional.of(entry.result)
                : Optional.empty();
    }

    /// Computes a result on the calling thread, caches it and returns it.
    public V compute(K key, Visibility visibility, Function<Visibility, V> query) {
        var topics = new HashMap<String, Boolean>();
        var groups = new HashMap<String, Boolean>();
        var result =
                query.apply(
                        new Visibility(
                                name -> topics.computeIfAbsent(name, visibility.topics()::test),
                                name -> groups.computeIfAbsent(name, visibility.groups()::test)));
        synchronized (this) {
            entries.put(key, new Cached<>(result, topics, groups));
            if (entries.size() > MAX_ENTRIES) {
                entries.pollFirstEntry();
            }
        }
        return result;
    }

    private static boolean agrees(Map<String, Boolean> answers, Predicate<String> isVisible) {
        return answers.entrySet().stream()
                .allMatch(answer -> isVisible.test(answer.getKey()) == answer.getValue());
    }
}
