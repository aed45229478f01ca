// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.function.ToIntFunction;

/// Limits the heap that the [SegmentIndex]es of one data directory use.
///
/// An index has an entry for every few KiB of batches, so the indexes of a large disk would not fit
/// in the heap. At the limit, the in-memory indexes are *downsampled*: they keep only one entry per
/// N bytes of a segment, and N doubles until they fit.
///
/// The remaining entries stay valid, because an entry's checksum and timestamp cover all preceding
/// batches of the segment. The index files on disk keep all entries, so a read or a repair can
/// still look up a dropped entry.
///
/// N is the same for all topics of the directory, so one user's data can make the other users'
/// reads of older records slower.
///
/// Thread-safe.
public final class IndexMemoryLimit {

    /// The heap for one entry, including the references to it.
    public static final int ENTRY_BYTES = 48;

    /// Limits what a read must verify if its sidecar is unreadable, and what a search scans. The
    /// indexes may exceed the limit instead.
    static final int MAX_INTERVAL_BYTES = 4 << 20;

    private static final int MIN_INTERVAL_BYTES = 1 << 10;

    private final long maxEntries;
    private final Executor background;
    private final Set<LogSegment> segments = ConcurrentHashMap.newKeySet();

    /// The entries that may be added before all indexes are counted again.
    private final AtomicLong remainingEntries;

    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /// @param limitBytes the heap for all indexes
    /// @param background downsamples the indexes when an append reaches the limit
    public IndexMemoryLimit(long limitBytes, Executor background) {
        this.maxEntries = limitBytes / ENTRY_BYTES;
        this.background = background;
        this.remainingEntries = new AtomicLong(maxEntries);
    }

    /// Returns the number of entries that all indexes together may have.
    public long maxEntries() {
        return maxEntries;
    }

    /// Returns the current number of entries. Visits every segment.
    public long entryCount() {
        return segments.stream().mapToLong(IndexMemoryLimit::entryCountOf).sum();
    }

    /// Counts a segment until [#remove]. May downsample on the calling thread, so that opening logs
    /// cannot outpace it.
    void add(LogSegment segment) {
        segments.add(segment);
        int count = entryCountOf(segment);
        if (count > 0 && remainingEntries.addAndGet(-count) < 0) {
            enforce();
        }
    }

    void remove(LogSegment segment) {
        segments.remove(segment);
    }

    /// Counts an entry that an append has added. Does not block.
    void onEntryAdded() {
        if (remainingEntries.decrementAndGet() < 0 && isScheduled.compareAndSet(false, true)) {
            try {
                background.execute(
                        () -> {
                            isScheduled.set(false);
                            enforce();
                        });
            } catch (RejectedExecutionException _) {
                // The directory is closing.
            }
        }
    }

    private synchronized void enforce() {
        long before = remainingEntries.get();
        if (before >= 0) {
            return;
        }
        long count =
                downsample(
                        segments,
                        IndexMemoryLimit::entryCountOf,
                        LogSegment::downsampleIndex,
                        maxEntries - maxEntries / 4);
        // If the indexes still do not fit, the next attempt must not follow at once.
        remainingEntries.addAndGet(Math.max(maxEntries - count, count / 4) - before);
    }

    /// Downsamples indexes with growing intervals until they have at most `targetCount` entries, or
    /// the interval has reached its maximum.
    ///
    /// @param downsampling downsamples one index to an interval in bytes
    /// @return the number of entries that remain
    public static <T> long downsample(
            Collection<T> indexes,
            ToIntFunction<T> entryCount,
            ObjIntConsumer<T> downsampling,
            long targetCount) {
        int intervalBytes = MIN_INTERVAL_BYTES;
        long count = indexes.stream().mapToLong(entryCount::applyAsInt).sum();
        while (count > targetCount && intervalBytes <= MAX_INTERVAL_BYTES) {
            count = 0;
            for (var index : indexes) {
                downsampling.accept(index, intervalBytes);
                count += entryCount.applyAsInt(index);
            }
            intervalBytes *= 2;
        }
        return count;
    }

    private static int entryCountOf(LogSegment segment) {
        return segment.index().view().storedCount();
    }
}
