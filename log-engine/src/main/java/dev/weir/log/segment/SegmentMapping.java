// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// What of one segment is mapped, and the trimming that has to wait for mappings.
///
/// A head is mapped as far as it is allocated, once somebody reads it, and again after each step if
/// it was read since: to unmap is to stop every thread of the process for a moment. A sealed
/// segment is mapped as far as its batches reach. Space that was never written is trimmed once the
/// segment is sealed and no mapping reaches there any more.
///
/// **Threading:** any thread. Mapping, trimming and leaving take turns, so that each sees what the
/// others did.
final class SegmentMapping {

    private final LogSegment segment;
    private final SegmentContext context;
    private final AtomicInteger regionsAboveEnd = new AtomicInteger();
    private volatile @Nullable MappedRegion region;
    // Since the last mapping.
    private volatile boolean isRead;
    // Since the last look for unused ones.
    private volatile boolean isUsed;
    private boolean retired; // guarded by this

    SegmentMapping(LogSegment segment, SegmentContext context) {
        this.segment = segment;
        this.context = context;
    }

    /// The mapping, held for the caller; empty if there is none now. The first reader of a head has
    /// it made, or made anew if the head has outgrown it. Not of a sealed segment: one that was
    /// found on the disk must be read through the channel, which checks it.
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

    /// Gives the mapping up; readers keep theirs.
    synchronized void drop() {
        replace(null);
        isRead = false;
    }

    /// Gives the mapping up, unless somebody used it since the last call.
    void dropUnused() {
        if (isUsed) {
            isUsed = false;
        } else {
            drop();
            context.mmapBudget().untrack(segment);
        }
    }

    /// The segment is no longer the log's: it is not mapped any more.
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

    private void replace(@Nullable MappedRegion next) {
        var before = region;
        region = next;
        context.mmapBudget().onMappingChanged(this, next != null);
        if (before != null) {
            before.release();
        }
    }

    /// Maps what there is now. For the background.
    void refresh() {
        if (!segment.tryRetain()) {
            return;
        }
        try {
            var sealedBytes = map();
            // Not under this monitor: it may take another segment's mapping away.
            if (sealedBytes > 0) {
                context.mmapBudget().trackSealed(segment, sealedBytes);
                untrackIfRetired();
            }
        } catch (LogException _) {
            // Without a mapping it is read through the channel.
        } finally {
            segment.release();
        }
    }

    /// Maps and trims what there is now. For the background.
    void refreshAndTrim() {
        refresh();
        trim();
    }

    /// @return bytes mapped of a sealed segment; 0 if none were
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

    /// Trims what was never written, once no mapping reaches there. For the background.
    void trim() {
        if (segment.tryRetain()) {
            try {
                trimRetained();
            } finally {
                segment.release();
            }
        }
    }

    /// Trims; whoever calls keeps the file open meanwhile.
    synchronized void trimRetained() {
        if (!segment.isSealed() || regionsAboveEnd.get() > 0) {
            return;
        }
        try {
            if (segment.file().sizeBytes() > segment.writtenBytes()) {
                segment.file().trimTo(segment.writtenBytes());
            }
        } catch (LogException _) {
            // Zeros behind the end harm nobody.
        }
    }
}
