// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import java.util.Collections;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/// Counts the failed requests of each topic. Topics are identified by id, so a client cannot add
/// entries by inventing names. Thread-safe; never blocks.
public final class TopicErrorCounts {

    /// @param reason the name of an error reason
    public record Kind(String api, String reason) {}

    private final Map<UUID, Map<Kind, Long>> counts = new ConcurrentHashMap<>();

    void increment(UUID topicId, Kind kind) {
        counts.computeIfAbsent(topicId, _ -> new ConcurrentHashMap<>()).merge(kind, 1L, Long::sum);
    }

    /// Returns a live view of the counts by topic id. It may include topics that were just deleted.
    public Map<UUID, Map<Kind, Long>> byTopic() {
        return Collections.unmodifiableMap(counts);
    }

    /// Removes the counts of the topics that no longer exist.
    public void retain(Predicate<UUID> exists) {
        counts.keySet().removeIf(exists.negate());
    }
}
