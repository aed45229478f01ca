// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.error.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;

import java.nio.ByteBuffer;

/// The part of a log flush that covers one segment. The log's writer captures the segment's state,
/// and a flush thread then syncs its files or copies its new batches to the journal.
///
/// @param segment the segment, retained until [#release]
/// @param end the end of its batches when the flush began
/// @param entries its index at that time
/// @param sealed whether it was sealed
/// @param unflushedBytes the size of the batches that were not durable
/// @param sidecarDirty whether its sidecar needed a flush
/// @param entryDirty whether its directory entries were not durable
public record SegmentFlush(
        LogSegment segment,
        SegmentIndex.Entry end,
        SegmentIndex.View entries,
        boolean sealed,
        int unflushedBytes,
        boolean sidecarDirty,
        boolean entryDirty) {

    // Index entries are written in groups, because they only speed up recovery after a crash.
    private static final int ENTRIES_PER_WRITE = 32;

    /// Flushes the batches and, if necessary, writes and flushes the sidecar. Blocks on disk I/O.
    public void run() {
        if (!segment.isFlushedTo(end) || entryDirty) {
            segment.file().flush();
        }
        var sidecar = segment.sidecar();
        if (sealed && sidecarDirty) {
            sidecar.writeEntries(entries);
            sidecar.seal(end);
        } else if (sidecar.pendingEntries(entries) >= ENTRIES_PER_WRITE) {
            sidecar.writeEntries(entries);
        }
        if (sidecarDirty) {
            sidecar.flush();
            if (sealed) {
                sidecar.close(); // A truncation reopens it.
            }
        }
    }

    SegmentFlush withEntries(SegmentIndex.View other) {
        return new SegmentFlush(
                segment, end, other, sealed, unflushedBytes, sidecarDirty, entryDirty);
    }

    /// Returns the position of the first batch that was not durable.
    public int startPosition() {
        return end.position() - unflushedBytes;
    }

    /// Copies the batches that were not durable, from the [AppendCache] or else the page cache.
    ///
    /// @return `false` if they cannot be read or are not intact, which happens if the kernel has
    ///   failed to write their pages and has discarded them. The target's content is then
    ///   undefined.
    public boolean tryCopyBatches(ByteBuffer target) {
        var cached = segment.lastAppend();
        if (cached != null && cached.tryCopy(startPosition(), end.position(), target)) {
            return true;
        }
        var batches = target.slice(target.position(), unflushedBytes);
        try {
            segment.file().read(startPosition(), batches);
        } catch (LogException _) {
            return false;
        }
        batches.flip();
        int at = 0;
        while (at < batches.limit()
                && BatchValidator.checkStored(batches, at, batches.limit() - at)
                        instanceof BatchValidationResult.Valid(var batch)) {
            at += batch.sizeBytes();
        }
        target.position(target.position() + at);
        return at == unflushedBytes;
    }

    /// Flushes batches that are durable in the journal, so that the journal can discard them. May
    /// be called after [#release]. Thread-safe; blocks on disk I/O.
    public void flushJournaled() {
        // A segment is released only after its journaled batches are flushed or durably removed.
        if (segment.isFlushedTo(end) || !segment.tryRetain()) {
            return;
        }
        try {
            segment.file().flush();
            segment.onFileFlushed(this);
            if (segment.sidecar().pendingEntries(entries) >= ENTRIES_PER_WRITE) {
                segment.sidecar().writeEntries(entries);
            }
        } catch (LogException.MissingFileException _) {
            // Another process has deleted a file. Its descriptor was closed, and so flushed.
        } finally {
            segment.release();
        }
    }

    /// Releases the reference to the segment.
    public void release() {
        segment.release();
    }
}
