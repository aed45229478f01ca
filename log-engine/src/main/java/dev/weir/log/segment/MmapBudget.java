// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.DiskFile;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/// Limits the number and size of the memory mappings of one data directory, and unmaps released
/// mappings in the background.
///
/// The JVM crashes if the process reaches `vm.max_map_count`, so a segment that would exceed the
/// limit is read through its file channel instead. The most recently sealed segments stay mapped,
/// up to a total size. A mapping that is not read during [#UNUSED_ROUNDS] calls of [#dropUnused] is
/// released.
///
/// Thread-safe. Unmapping requires a handshake with every JVM thread, so only one background task
/// unmaps at a time.
public final class MmapBudget {

    /// Ten minutes, at one call per second. The delay is long because reads through the file
    /// channel cost more.
    static final int UNUSED_ROUNDS = 600;

    private final int maxMappings;
    private final long maxSealedBytes;
    private final Executor background;
    private final AtomicInteger mappingCount = new AtomicInteger();
    private final ConcurrentLinkedQueue<MappedRegion> unused = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isUnmapping = new AtomicBoolean();
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<LogSegment, Integer> sealed = new LinkedHashMap<>();
    private long sealedBytes;
    private final Set<SegmentMapping> mapped = ConcurrentHashMap.newKeySet();

    /// Used only by the thread that calls [#dropUnused].
    private int round;

    /// @param maxMappings the maximum number of mappings
    /// @param maxSealedBytes the maximum total size of the sealed segments that stay mapped
    /// @param background runs the unmapping task
    public MmapBudget(int maxMappings, long maxSealedBytes, Executor background) {
        this.maxMappings = maxMappings;
        this.maxSealedBytes = maxSealedBytes;
        this.background = background;
    }

    /// Returns the current number of mappings.
    public int mappingCount() {
        return mappingCount.get();
    }

    /// Maps the first `bytes` bytes of a file. Returns empty if `bytes` is 0 or the limit is
    /// reached.
    ///
    /// @param onUnmapped called by the unmapping task after the region is unmapped
    Optional<MappedRegion> tryMap(DiskFile file, long bytes, Runnable onUnmapped) {
        if (bytes == 0) {
            return Optional.empty();
        }
        if (mappingCount.incrementAndGet() > maxMappings) {
            mappingCount.decrementAndGet();
            return Optional.empty();
        }
        try {
            return Optional.of(new MappedRegion(file.map(bytes), this, onUnmapped));
        } catch (RuntimeException e) {
            mappingCount.decrementAndGet();
            throw e;
        }
    }

    /// Accounts for a sealed segment's mapping, and evicts the oldest mappings above the size
    /// limit. The caller must not hold the monitor of any [SegmentMapping].
    void trackSealed(LogSegment segment, int bytes) {
        var evicted = new ArrayList<LogSegment>();
        lock.lock();
        try {
            var before = sealed.put(segment, bytes);
            sealedBytes += bytes - (before == null ? 0 : before);
            var oldest = sealed.entrySet().iterator();
            while (sealedBytes > maxSealedBytes && oldest.hasNext()) {
                var entry = oldest.next();
                oldest.remove();
                sealedBytes -= entry.getValue();
                evicted.add(entry.getKey());
            }
        } finally {
            lock.unlock();
        }
        evicted.forEach(oldest -> oldest.mapping().drop());
    }

    /// Records whether a segment currently has a mapping.
    void onMappingChanged(SegmentMapping mapping, boolean isMapped) {
        var _ = isMapped ? mapped.add(mapping) : mapped.remove(mapping);
    }

    /// Releases idle mappings. Call it about once per second, from a single thread.
    public void dropUnused() {
        if (++round % UNUSED_ROUNDS == 0) {
            mapped.forEach(SegmentMapping::dropUnused);
        }
    }

    /// Stops accounting for a segment that is no longer mapped.
    void untrack(LogSegment segment) {
        lock.lock();
        try {
            var bytes = sealed.remove(segment);
            if (bytes != null) {
                sealedBytes -= bytes;
            }
        } finally {
            lock.unlock();
        }
    }

    void unmap(MappedRegion region) {
        unused.add(region);
        if (isUnmapping.compareAndSet(false, true)) {
            try {
                background.execute(this::unmapUnused);
            } catch (RejectedExecutionException e) {
                unmapUnused(); // The executor is shutting down.
            }
        }
    }

    private void unmapUnused() {
        do {
            for (var region = unused.poll(); region != null; region = unused.poll()) {
                region.unmap();
                mappingCount.decrementAndGet();
            }
            isUnmapping.set(false);
            // A region that was added after the last poll but before the flag was cleared did not
            // start a new task.
        } while (!unused.isEmpty() && isUnmapping.compareAndSet(false, true));
    }
}
