// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.service.share.model.PartitionBatches;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Keeps the batches that share sessions have read for one second. Workers that take one record at
/// a time would otherwise each read the same batch from the leader. The short lifetime bounds how
/// long a deleted record can still be delivered. When it is full, the oldest read is dropped.
///
/// Thread-safe. It does not authorize.
final class RecentReadCache {

    private static final long LIFETIME_MS = 1_000;
    private static final int HEAP_DIVISOR = 128;
    private static final long ENTRY_OVERHEAD_BYTES = 512;
    private static final long BATCH_OVERHEAD_BYTES = 104;

    private record Key(TopicIdPartition partition, int leaderEpoch, long offset) {}

    private record Entry(Key key, long sizeBytes, long expiryMs, FetchMemoryLimiter.Lease memory) {}

    private final FetchMemoryLimiter memory;
    private final Clock clock;
    private final Scheduler timers;

    @GuardedBy("this")
    private final TreeMap<Key, PartitionBatches> reads =
            new TreeMap<>(
                    Comparator.comparing(Key::partition)
                            .thenComparingInt(Key::leaderEpoch)
                            .thenComparingLong(Key::offset));

    @GuardedBy("this")
    private final ArrayDeque<Entry> byAge = new ArrayDeque<>();

    @GuardedBy("this")
    private long usedBytes;

    /// @param memory is charged for the entries, in the name of the node
    RecentReadCache(FetchMemoryLimiter memory, Clock clock, Scheduler timers) {
        this.memory = memory;
        this.clock = clock;
        this.timers = timers;
    }

    /// Returns a read in this leader epoch that started at or below `offset` and went beyond it.
    synchronized Optional<PartitionBatches> find(
            TopicIdPartition partition, int leaderEpoch, long offset) {
        return Optional.ofNullable(reads.floorEntry(new Key(partition, leaderEpoch, offset)))
                .filter(entry -> entry.getKey().partition().equals(partition))
                .map(Map.Entry::getValue)
                .filter(read -> read.leaderEpoch() == leaderEpoch && offset < read.nextOffset());
    }

    /// Adds the result of a read from `offset`, if there is memory for it.
    void add(TopicIdPartition partition, long offset, PartitionBatches read) {
        long bytes =
                ENTRY_OVERHEAD_BYTES
                        + BATCH_OVERHEAD_BYTES * read.batches().size()
                        + read.sizeBytes();
        if (read.batches().isEmpty() || bytes > limitBytes()) {
            return;
        }
        var key =
                new Key(
                        partition,
                        read.leaderEpoch(),
                        Math.min(offset, read.batches().getFirst().baseOffset()));
        var lease = memory.lease(ResourceOwner.SYSTEM);
        synchronized (this) {
            if (reads.containsKey(key) || !lease.tryAdd(bytes)) {
                return;
            }
            reads.put(key, read);
            byAge.add(new Entry(key, bytes, clock.monotonicMs() + LIFETIME_MS, lease));
            usedBytes += bytes;
        }
        evict();
        var _ = timers.schedule(LIFETIME_MS, this::evict);
    }

    private long limitBytes() {
        return Math.min(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, memory.maxResponseBytes());
    }

    private void evict() {
        var evicted = new ArrayList<Entry>();
        synchronized (this) {
            while (!byAge.isEmpty()
                    && (usedBytes > limitBytes()
                            || byAge.element().expiryMs() <= clock.monotonicMs())) {
                var oldest = byAge.remove();
                reads.remove(oldest.key());
                usedBytes -= oldest.sizeBytes();
                evicted.add(oldest);
            }
        }
        // Outside the lock, because releasing memory resumes the readers that wait for it.
        evicted.forEach(entry -> entry.memory().close());
    }
}
