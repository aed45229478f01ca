// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

/// Describes what a log contains at one offset, committed or not: a record, or the reason why there
/// is none. Used for diagnostics.
public sealed interface OffsetInspection {

    /// A record is stored at the offset.
    ///
    /// @param timestampMs the record's timestamp
    record Stored(BatchHeader batch, long timestampMs) implements OffsetInspection {}

    /// A record of an aborted transaction is stored at the offset.
    ///
    /// @param markerOffset the offset of the transaction's abort marker
    record Aborted(BatchHeader batch, long timestampMs, long markerOffset)
            implements OffsetInspection {}

    /// The offset belongs to a control batch, which is not delivered to consumers.
    record Control(BatchHeader batch) implements OffsetInspection {}

    /// Compaction removed the record.
    ///
    /// @param nextOffset a lower bound for the offset of the next record
    record Compacted(long nextOffset) implements OffsetInspection {}

    /// The offset is below the log start offset.
    record Removed(long logStartOffset) implements OffsetInspection {}

    /// The offset has not been written yet.
    ///
    /// @param logEndOffset the offset of the next record to be appended
    record Unwritten(long logEndOffset) implements OffsetInspection {}

    /// The stored data is corrupt.
    record Corrupt() implements OffsetInspection {}

    /// The batch is stored exactly as it was produced, but its records cannot be decoded. Such
    /// batches are now rejected on produce.
    record Undecodable(BatchHeader batch) implements OffsetInspection {}

    /// The data could not be read from disk.
    record Unreadable() implements OffsetInspection {}

    /// The offset is only in the remote tier, and its record was not read.
    ///
    /// @param failure why the read failed; empty if none was attempted
    record Remote(String failure) implements OffsetInspection {}

    /// The header of a stored batch.
    ///
    /// @param lastOffset the last offset, inclusive
    /// @param recordCount the number of records; less than the number of offsets if compaction
    ///   removed some
    /// @param compressionId the compression codec id of the batch format
    /// @param leaderEpoch the epoch of the leader that appended the batch
    /// @param producerId the producer id, or -1 if there is none, in which case the producer epoch
    ///   and base sequence are also -1
    /// @param baseSequence the sequence number of the first record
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
