// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// The compaction work that is outstanding for a log: the segments that are due for compaction and
/// have not been compacted yet. The active segment is never included.
///
/// @param bytes the total size of these segments
/// @param startOffset the first offset that has not been compacted
/// @param endOffset the end of the last of these segments, exclusive
public record CompactionBacklog(long bytes, long startOffset, long endOffset) {

    /// No compaction is due.
    public static final CompactionBacklog NONE = new CompactionBacklog(0, 0, 0);

    /// Returns whether no compaction is due.
    public boolean isEmpty() {
        return bytes == 0;
    }
}
