// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// What a log has at one offset, committed or not.
public sealed interface OffsetInspection {

    /// A record.
    ///
    /// @param timestampMs the record's own
    record Stored(BatchHeader batch, long timestampMs) implements OffsetInspection {}

    /// A control batch, which no consumer is given.
    record Control(BatchHeader batch) implements OffsetInspection {}

    /// Nothing any more: compaction removed the record.
    ///
    /// @param nextOffset at or above it the log goes on
    record Compacted(long nextOffset) implements OffsetInspection {}

    /// Nothing any more: it is below the log start.
    record Removed(long logStartOffset) implements OffsetInspection {}

    /// Nothing yet.
    ///
    /// @param logEndOffset where the next record goes
    record Unwritten(long logEndOffset) implements OffsetInspection {}

    /// Bytes that are not what was written.
    record Corrupt() implements OffsetInspection {}

    /// A batch that is stored as it was sent, and holds no records that anybody could read. None is
    /// taken any more.
    record Undecodable(BatchHeader batch) implements OffsetInspection {}

    /// Nobody knows: the disk does not give it.
    record Unreadable() implements OffsetInspection {}

    /// The header of a stored batch.
    ///
    /// @param lastOffset inclusive
    /// @param recordCount fewer than there are offsets where compaction removed some
    /// @param compressionId as in the format
    /// @param leaderEpoch of the leader that appended it
    /// @param producerId -1 for none; then epoch and sequence are -1 as well
    /// @param baseSequence of the first record
    record BatchHeader(
            long baseOffset,
            long lastOffset,
            int recordCount,
            int sizeBytes,
            int compressionId,
            int leaderEpoch,
            long maxTimestampMs,
            long producerId,
            short producerEpoch,
            int baseSequence,
            boolean isTransactional) {}
}
