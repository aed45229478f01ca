// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// Counts how often a client connection has reset the offsets of a group, so that [GroupAuditor]
/// can tell an operator from an application that sets offsets periodically.
///
/// The resets of one group on one connection form a *series*, which ends after a pause of [#PAUSE].
/// Only the [#MAX_SERIES] most recently active series are kept. Thread-safe.
final class ResetCounter {
    static final Duration PAUSE = Duration.ofMinutes(10);
    static final int MAX_SERIES = 10_000;

    /// Holds a hash, because a group id can take two kilobytes.
    private record Key(int groupHash, InetSocketAddress client) {}

    private record Series(long count, long lastMs) {}

    private final SequencedMap<Key, Series> series = new LinkedHashMap<>();

    /// Counts a reset, and returns its position in its series, starting at 1.
    ///
    /// @param client the address and port of the client's connection
    /// @param nowMs monotonic time
    synchronized long increment(String group, InetSocketAddress client, long nowMs) {
        var key = new Key(group.hashCode(), client);
        var previous = series.get(key);
        long count =
                previous == null || nowMs - previous.lastMs() >= PAUSE.toMillis()
                        ? 1
                        : previous.count() + 1;
        series.putLast(key, new Series(count, nowMs));
        if (series.size() > MAX_SERIES) {
            series.pollFirstEntry();
        }
        return count;
    }
}
