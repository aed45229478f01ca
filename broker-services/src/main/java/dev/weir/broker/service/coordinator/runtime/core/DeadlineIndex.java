// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// Orders a coordinator's keys, such as group ids, by deadline, so that the periodic check for
/// timeouts visits only those that are due.
///
/// Not thread-safe.
public final class DeadlineIndex {
    /// The time of a key that is not in the index.
    public static final long NEVER = Long.MAX_VALUE;

    /// The estimated heap usage of one key, without its text.
    public static final int ENTRY_BYTES = 88;

    private record Deadline(long timeMs, String key) {}

    private final Map<String, Deadline> byKey = new HashMap<>();
    private final SortedSet<Deadline> byTime =
            new TreeSet<>(Comparator.comparingLong(Deadline::timeMs).thenComparing(Deadline::key));

    /// Sets the time of a key. [#NEVER] removes the key.
    public void set(String key, long timeMs) {
        var before = byKey.get(key);
        if (before != null) {
            if (before.timeMs == timeMs) {
                return;
            }
            byKey.remove(key);
            byTime.remove(before);
        }
        if (timeMs != NEVER) {
            var deadline = new Deadline(timeMs, key);
            byKey.put(key, deadline);
            byTime.add(deadline);
        }
    }

    /// Returns the earliest time, or [#NEVER].
    public long firstMs() {
        return byTime.isEmpty() ? NEVER : byTime.getFirst().timeMs;
    }

    /// Returns up to `maxCount` keys whose time is at most `nowMs`, the earliest first.
    public List<String> due(long nowMs, int maxCount) {
        return byTime.stream()
                .takeWhile(each -> each.timeMs <= nowMs)
                .limit(maxCount)
                .map(Deadline::key)
                .toList();
    }

    /// Removes all keys.
    public void clear() {
        byKey.clear();
        byTime.clear();
    }
}
