// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Tracks, for each partition of one topic, how long writes or reads have been failing for all
/// clients.
///
/// A write outage lasts from the first record that is sent after an acknowledgement until the next
/// acknowledgement to any producer. A read outage lasts while an acknowledged record has not been
/// read and no reader makes progress. Times are nanoseconds of one monotonic clock. Thread-safe.
final class OutageTracker {

    enum Operation {
        WRITE,
        READ
    }

    /// An outage that has not ended. Two outages of a partition differ in `sinceNs`.
    record Outage(Operation operation, int partition, long sinceNs) {}

    private record Key(Operation operation, int partition) {}

    private final Map<Key, Long> sinceNs = new HashMap<>();
    private final Map<Integer, Long> highestAcknowledged = new HashMap<>();
    private final Map<Integer, Long> highestRead = new HashMap<>();

    synchronized void sent(int partition, long nowNs) {
        sinceNs.putIfAbsent(new Key(Operation.WRITE, partition), nowNs);
    }

    synchronized void acknowledged(int partition, long offset, long nowNs) {
        sinceNs.remove(new Key(Operation.WRITE, partition));
        highestAcknowledged.merge(partition, offset, Math::max);
        expectReads(partition, nowNs);
    }

    /// Counts as progress even if another reader already has the record: the partition is readable.
    synchronized void read(int partition, long offset, long nowNs) {
        sinceNs.remove(new Key(Operation.READ, partition));
        highestRead.merge(partition, offset, Math::max);
        expectReads(partition, nowNs);
    }

    private void expectReads(int partition, long nowNs) {
        if (highestAcknowledged.getOrDefault(partition, -1L) >= firstUnreadOffset(partition)) {
            sinceNs.putIfAbsent(new Key(Operation.READ, partition), nowNs);
        }
    }

    synchronized long firstUnreadOffset(int partition) {
        return highestRead.getOrDefault(partition, -1L) + 1;
    }

    /// Returns the current outages that have lasted longer than `duration`, oldest first.
    synchronized List<Outage> longerThan(Duration duration, long nowNs) {
        return sinceNs.entrySet().stream()
                .filter(entry -> nowNs - entry.getValue() > duration.toNanos())
                .map(e -> new Outage(e.getKey().operation, e.getKey().partition, e.getValue()))
                .sorted(Comparator.comparingLong(Outage::sinceNs))
                .toList();
    }
}
