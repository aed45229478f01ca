// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Scheduler;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/// Keeps the compiled filters of share groups between scans, because compiling costs far more than
/// a small scan. A filter is charged to the group's owner, and is freed after it has been unused
/// for at least a minute. Thread-safe.
final class CompiledFilterCache {

    private static final long CHECK_INTERVAL_MS = 60_000;

    private record Key(ResourceOwner owner, String expression) {}

    /// Its counters are accessed with the lock of the cache.
    private static final class Entry {
        final RecordMatcher matcher;
        int users;
        boolean isUsedSinceCheck;

        Entry(RecordMatcher matcher) {
            this.matcher = matcher;
        }
    }

    private final MemoryBudget memory;
    private final Scheduler timers;

    @GuardedBy("this")
    private final Map<Key, Entry> entries =
            new TreeMap<>(Comparator.comparing(Key::owner).thenComparing(Key::expression));

    CompiledFilterCache(MemoryBudget memory, Scheduler timers) {
        this.memory = memory;
        this.timers = timers;
    }

    /// Runs `work` with a compiled filter. Compiling can take a second.
    ///
    /// @param expression empty to match all records
    /// @throws ApiException if the filter is invalid or does not fit into the owner's memory
    <T> T withFilter(ResourceOwner owner, String expression, Function<RecordMatcher, T> work) {
        if (expression.isEmpty()) {
            return work.apply(RecordMatcher.compile(FilterSpec.NONE));
        }
        var key = new Key(owner, expression);
        var entry = retain(key).orElseGet(() -> compileAndRetain(key));
        try {
            return work.apply(entry.matcher);
        } finally {
            synchronized (this) {
                entry.users--;
            }
        }
    }

    private synchronized Optional<Entry> retain(Key key) {
        var entry = entries.get(key);
        if (entry != null) {
            entry.users++;
            entry.isUsedSinceCheck = true;
        }
        return Optional.ofNullable(entry);
    }

    private Entry compileAndRetain(Key key) {
        var spec = new FilterSpec(FilterSpec.Mode.EXPRESSION, key.expression());
        var entry = new Entry(RecordMatcher.compile(spec, memory.forOwner(key.owner())));
        synchronized (this) {
            if (entries.putIfAbsent(key, entry) == null) {
                var _ = timers.schedule(CHECK_INTERVAL_MS, () -> freeIfUnused(key, entry));
            } else {
                entry.matcher.release();
            }
            return retain(key).orElseThrow();
        }
    }

    private synchronized void freeIfUnused(Key key, Entry entry) {
        if (entry.users > 0 || entry.isUsedSinceCheck) {
            entry.isUsedSinceCheck = false;
            var _ = timers.schedule(CHECK_INTERVAL_MS, () -> freeIfUnused(key, entry));
        } else {
            entries.remove(key);
            entry.matcher.release();
        }
    }
}
