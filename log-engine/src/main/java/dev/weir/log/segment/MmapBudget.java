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

/// How many mappings one directory may have, which sealed segments keep theirs, and the janitor
/// that unmaps.
///
/// `vm.max_map_count` bounds the process, and at the bound the JVM dies; so maps are counted, and
/// who gets none is read through its channel. Sealed segments keep their mapping, the newest ones
/// first, within a number of bytes. One that nobody has read for [#UNUSED_ROUNDS] calls of
/// [#dropUnused] is given up.
///
/// **Threading:** any thread. Unmapping shakes hands with every thread, so one janitor at a time
/// does it in the background.
public final class MmapBudget {

    /// Ten minutes. What is not mapped is read through its channel, which costs more.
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

    /// Owned by who calls [#dropUnused].
    private int round;

    /// @param maxMappings most mappings at a time
    /// @param maxSealedBytes most bytes of sealed segments that stay mapped
    /// @param background runs the janitor
    public MmapBudget(int maxMappings, long maxSealedBytes, Executor background) {
        this.maxMappings = maxMappings;
        this.maxSealedBytes = maxSealedBytes;
        this.background = background;
    }

    /// Mappings that live now.
    public int mappingCount() {
        return mappingCount.get();
    }

    /// Maps the first bytes of a file, if the budget allows.
    ///
    /// @param onUnmapped run by the janitor after the unmapping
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

    /// Counts a sealed segment's mapping, and takes the oldest ones away where it is too much. The
    /// caller holds no segment's monitor.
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

    /// Something of a segment is mapped, or nothing any more.
    void onMappingChanged(SegmentMapping mapping, boolean isMapped) {
        var _ = isMapped ? mapped.add(mapping) : mapped.remove(mapping);
    }

    /// Gives up the mappings that nobody uses. To be called about once a second, by one thread.
    public void dropUnused() {
        if (++round % UNUSED_ROUNDS == 0) {
            mapped.forEach(SegmentMapping::dropUnused);
        }
    }

    /// Forgets a segment that is closed.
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
                unmapUnused(); // The directory is closing: nobody else will.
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
            // What came between the last poll and the line above found the janitor running.
        } while (!unused.isEmpty() && isUnmapping.compareAndSet(false, true));
    }
}
