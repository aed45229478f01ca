// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Remembers the timestamps of the groups' first unconsumed records from one collection to the
/// next, because looking one up reads a log.
///
/// One collection looks up a limited number of positions. Those that were left out come first in
/// the next one, so busy groups cannot hide a group that is stuck. Thread-safe; never blocks.
final class UnreadTimestampCache {

    /// Reads timestamps from the logs.
    @FunctionalInterface
    interface Source {
        /// Returns the timestamps that it finds, or [GroupLag#NO_UNREAD_RECORD]. Never fails.
        CompletableFuture<Map<RecordPosition, Long>> lookUp(List<RecordPosition> positions);
    }

    private final Source source;
    private final int maxLookups;
    private volatile Map<RecordPosition, Long> known = Map.of();
    private volatile Set<RecordPosition> postponed = Set.of();

    UnreadTimestampCache(Source source, int maxLookups) {
        this.source = source;
        this.maxLookups = maxLookups;
    }

    /// Returns the timestamps that the last [#refresh] has found, in epoch milliseconds.
    Map<RecordPosition, Long> known() {
        return known;
    }

    /// Like [#find], and replaces the cache's contents with the result. Calls must not overlap.
    CompletableFuture<Map<RecordPosition, Long>> refresh(Collection<RecordPosition> positions) {
        var missing = missing(positions);
        postponed = missing.stream().skip(maxLookups).collect(Collectors.toSet());
        return find(positions, missing)
                .thenApply(
                        found -> {
                            var lasting = new HashMap<>(found);
                            // The next write can add an unread record.
                            lasting.values()
                                    .removeIf(timeMs -> timeMs == GroupLag.NO_UNREAD_RECORD);
                            known = lasting;
                            return found;
                        });
    }

    /// Returns the timestamps of those positions that are cached or can be looked up.
    CompletableFuture<Map<RecordPosition, Long>> find(Collection<RecordPosition> positions) {
        return find(positions, missing(positions));
    }

    private CompletableFuture<Map<RecordPosition, Long>> find(
            Collection<RecordPosition> positions, List<RecordPosition> missing) {
        var cached = known;
        return source.lookUp(missing.stream().limit(maxLookups).toList())
                .thenApply(
                        found -> {
                            var all = new HashMap<>(found);
                            positions.forEach(each -> all.computeIfAbsent(each, cached::get));
                            return all;
                        });
    }

    private List<RecordPosition> missing(Collection<RecordPosition> positions) {
        var cached = known;
        var first = postponed;
        return positions.stream()
                .filter(each -> !cached.containsKey(each))
                .sorted(Comparator.comparing(each -> !first.contains(each)))
                .toList();
    }
}
