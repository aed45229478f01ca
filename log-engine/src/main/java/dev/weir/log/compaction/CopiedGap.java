// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// State that a follower stores to detect whether an unclean election may have lost keys of a
/// compacted topic.
///
/// Suppose that compaction on the leader removed a key's record at offset 10, because offset 90 has
/// a newer value. A follower that has replicated up to offset 50 has copied the *gap* at offset 10,
/// and has neither value. If it becomes the leader now, the key is lost. The follower therefore
/// stores the leader's high watermark whenever it copies a gap. Until its log reaches that offset,
/// keys may be missing.
///
/// @param highWatermark the leader's high watermark when the follower last copied a gap; see
///   [dev.weir.log.PartitionLog#copiedHighWatermark]
/// @param reconciledEpoch the highest leader epoch whose leader is known to have had all records of
///   this log ([dev.weir.log.PartitionLog#reconciledEpoch]). It is stored so that, after a crash,
///   the replica need not consider unclean elections up to this epoch again.
public record CopiedGap(long highWatermark, int reconciledEpoch) {

    /// The value of a log that has copied no gap.
    public static final CopiedGap NONE = new CopiedGap(0, 0);

    /// The value of a log that may have copied a gap without storing its state. It is above every
    /// offset, and leaves room for the 1 that the replication protocol adds.
    public static final CopiedGap UNKNOWN = new CopiedGap(Long.MAX_VALUE - 1, 0);

    CopiedGap max(CopiedGap other) {
        return new CopiedGap(
                Math.max(highWatermark, other.highWatermark),
                Math.max(reconciledEpoch, other.reconciledEpoch));
    }
}
