// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

/// The part of a log flush that covers one segment. The log's writer captures the segment's state,
/// and a flush thread then syncs its files.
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
        if (unflushedBytes > 0 || entryDirty) {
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

    /// Releases the reference to the segment.
    public void release() {
        segment.release();
    }
}
