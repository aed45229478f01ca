// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Measures how long requests have kept failing with each error reason, from periodic samples of
/// the error counters. Not thread-safe.
public final class RequestFailureTracker {

    /// A series ends when no request has failed for this long.
    private static final long GAP_MS = 5_000;

    private record Series(long firstMs, long lastMs) {}

    private final Map<String, Long> counts = new HashMap<>();
    private final Map<String, Series> series = new TreeMap<>();

    /// Takes a sample and returns the series that have not ended.
    ///
    /// @param totals failures since the start of the node, by reason
    /// @param nowMs monotonic time
    public List<FailingRequests> sample(Map<String, Long> totals, long nowMs) {
        series.values().removeIf(each -> nowMs - each.lastMs > GAP_MS);
        totals.forEach(
                (reason, total) -> {
                    if (total > counts.getOrDefault(reason, 0L)) {
                        var before = series.get(reason);
                        series.put(
                                reason, new Series(before == null ? nowMs : before.firstMs, nowMs));
                    }
                });
        counts.putAll(totals);
        return series.entrySet().stream()
                .map(
                        each ->
                                new FailingRequests(
                                        each.getKey(),
                                        each.getValue().lastMs - each.getValue().firstMs))
                .toList();
    }
}
