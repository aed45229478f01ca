// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Manages the memory mapping of one segment, and trims its unused preallocated space once no
/// mapping covers it.
///
/// An active segment is mapped up to its allocated size on the first read. After a preallocation
/// step, it is remapped only if it has been read since, because unmapping briefly stops every
/// thread of the JVM. A sealed segment is mapped up to the end of its batches.
///
/// Thread-safe. Mapping, trimming and retiring are serialized by this object's monitor.
final class SegmentMapping {

    private final LogSegment segment;
    private final SegmentContext context;
    private final AtomicInteger regionsAboveEnd = new AtomicInteger();
    private volatile @Nullable MappedRegion region;
    // Whether the segment was read since it was last mapped.
    private volatile boolean isRead;
    // Whether the segment was read since the last call of dropUnused().
    private volatile boolean isUsed;

    @GuardedBy("this")
    private boolean retired;

    SegmentMapping(LogSegment segment, SegmentContext context) {
        this.segment = segment;
        this.context = context;
    }

    /// Returns the current mapping with a reference for the caller, or empty if there is none. The
    /// first read of an active segment schedules a mapping if there is none or the segment has
    /// outgrown it. Reads never map a sealed segment, because one that was loaded from disk must be
    /// read through the file channel, which verifies it.
    Optional<MappedRegion> retain() {
        if (!isUsed) {
            isUsed = true;
        }
        if (!isRead && !segment.isSealed()) {
            isRead = true;
            var mapped = region;
            if (mapped == null || mapped.sizeBytes() < segment.sizeBytes()) {
                segment.scheduleMapping();
            }
        }
        for (var current = region; current != null; current = region) {
            if (current.tryRetain()) {
                return Optional.of(current);
            }
        }
        return Optional.empty();
    }

    /// Releases the mapping. Readers that hold a reference can continue to use it.
    synchronized void drop() {
        replace(null);
        isRead = false;
    }

    /// Releases the mapping unless it was used since the previous call.
    void dropUnused() {
        if (isUsed) {
            isUsed = false;
        } else {
            drop();
            context.mmapBudget().untrack(segment);
        }
    }

    /// Permanently releases the mapping, because the segment is no longer part of the log.
    void retire() {
        synchronized (this) {
            retired = true;
            replace(null);
        }
        context.mmapBudget().untrack(segment);
    }

    private void untrackIfRetired() {
        boolean isRetired;
        synchronized (this) {
            isRetired = retired;
        }
        if (isRetired) {
            context.mmapBudget().untrack(segment);
        }
    }

    @GuardedBy("this")
    private void replace(@Nullable MappedRegion next) {
        var before = region;
        region = next;
        context.mmapBudget().onMappingChanged(this, next != null);
        if (before != null) {
            before.release();
        }
    }

    /// Remaps the segment to its current size if necessary. Call it on a background thread.
    void refresh() {
        if (!segment.tryRetain()) {
            return;
        }
        try {
            var sealedBytes = map();
            // Call this outside the monitor, because it may evict another segment's mapping.
            if (sealedBytes > 0) {
                context.mmapBudget().trackSealed(segment, sealedBytes);
                untrackIfRetired();
            }
        } catch (LogException _) {
            // Without a mapping, reads use the file channel.
        } finally {
            segment.release();
        }
    }

    /// Calls [#refresh] and [#trim]. Call it on a background thread.
    void refreshAndTrim() {
        refresh();
        trim();
    }

    /// Remaps the segment if necessary. Returns the size of the new mapping if the segment is
    /// sealed, and otherwise 0.
    private synchronized int map() {
        if (retired) {
            return 0;
        }
        var isSealed = segment.isSealed();
        var bytes =
                isSealed
                        ? segment.sizeBytes()
                        : (int) Math.min(Integer.MAX_VALUE, segment.file().sizeBytes());
        var current = region;
        var isMapped = current != null && current.sizeBytes() == bytes;
        if (isMapped || !(isSealed || isRead)) {
            return 0;
        }
        isRead = false;
        var next =
                context.mmapBudget()
                        .tryMap(
                                segment.file(),
                                bytes,
                                () -> {
                                    if (!isSealed && regionsAboveEnd.decrementAndGet() == 0) {
                                        trim();
                                    }
                                });
        if (!isSealed && next.isPresent()) {
            regionsAboveEnd.incrementAndGet();
        }
        replace(next.orElse(null));
        return isSealed && next.isPresent() ? bytes : 0;
    }

    /// Trims the unwritten space of a sealed segment, unless a mapping covers it. Call it on a
    /// background thread.
    void trim() {
        if (segment.tryRetain()) {
            try {
                trimRetained();
            } finally {
                segment.release();
            }
        }
    }

    /// Like [#trim], for a caller that already keeps the file open.
    synchronized void trimRetained() {
        if (!segment.isSealed() || regionsAboveEnd.get() > 0) {
            return;
        }
        try {
            if (segment.file().sizeBytes() > segment.writtenBytes()) {
                segment.file().trimTo(segment.writtenBytes());
            }
        } catch (LogException _) {
            // Trailing zeros are harmless.
        }
    }
}
