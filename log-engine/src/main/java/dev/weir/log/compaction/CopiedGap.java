// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// Records the leader's high watermark at the time when a follower last replicated a range from
/// which compaction had removed records.
///
/// The records that superseded the removed ones are below that high watermark. After an unclean
/// election, the value therefore shows whether a log may have neither the old nor the new record of
/// a key.
///
/// @param highWatermark the leader's high watermark at that time; see
///   [dev.weir.log.PartitionLog#copiedHighWatermark]
/// @param reconciledEpoch the highest leader epoch whose leader is known to have had all records of
///   this log ([dev.weir.log.PartitionLog#reconciledEpoch]). It is stored with the high watermark
///   so that, after a crash, the follower does not seem to have missed an unclean election that
///   took place before it replicated the range.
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
