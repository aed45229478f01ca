// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Describes a data object, or a range of offsets that was [lost][#isLost] before its upload.
///
/// @param id the data object; meaningless for a lost range
/// @param lastLeaderEpoch the leader epoch of the last batch
/// @param indexPosition the position of the [ChunkIndex], which is the last part of the object
/// @param indexBytes the size of the index; 0 for a lost range
/// @param uploadTimeMs the time of the upload, since the Unix epoch
public record DataEntry(
        ObjectId id,
        long startOffset,
        long endOffset,
        int lastLeaderEpoch,
        long sizeBytes,
        int indexPosition,
        int indexBytes,
        long maxTimestampMs,
        long uploadTimeMs)
        implements ManifestRange {

    static final int BYTES = ObjectId.BYTES + 52;

    private static final ObjectId NO_OBJECT = new ObjectId(0, 0, 0);

    public DataEntry {
        RangeChecks.checkOffsets(startOffset, endOffset);
        if (sizeBytes < 0 || indexPosition < sizeBytes || indexBytes < 0) {
            throw new IllegalArgumentException(
                    "an index of %d bytes at position %d cannot follow %d bytes of batches"
                            .formatted(indexBytes, indexPosition, sizeBytes));
        }
    }

    /// Returns an entry for offsets that no replica could read. It has no object.
    public static DataEntry lost(
            long startOffset, long endOffset, int lastLeaderEpoch, long uploadTimeMs) {
        return new DataEntry(
                NO_OBJECT,
                startOffset,
                endOffset,
                lastLeaderEpoch,
                0,
                0,
                0,
                NO_TIMESTAMP,
                uploadTimeMs);
    }

    /// Returns whether the entry has no object. Readers must report its offsets as corrupt.
    public boolean isLost() {
        return indexBytes == 0;
    }

    /// Returns the name of the data object, or empty for a lost range.
    public Optional<ObjectName> object() {
        return isLost() ? Optional.empty() : Optional.of(new ObjectName(ObjectKind.DATA, id));
    }

    /// Returns the size of the whole object.
    public long objectBytes() {
        return (long) indexPosition + indexBytes;
    }

    /// Returns the largest timestamp, or the upload time if the batches have no timestamp.
    @Override
    public long retentionTimestampMs() {
        return maxTimestampMs < 0 ? uploadTimeMs : maxTimestampMs;
    }

    /// Returns the entry of a copy of the object. A data object does not contain its own id.
    public DataEntry withId(ObjectId copy) {
        return new DataEntry(
                copy,
                startOffset,
                endOffset,
                lastLeaderEpoch,
                sizeBytes,
                indexPosition,
                indexBytes,
                maxTimestampMs,
                uploadTimeMs);
    }

    static DataEntry readFrom(ByteBuffer in) {
        return new DataEntry(
                ObjectId.readFrom(in),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getLong(),
                in.getLong());
    }

    void writeTo(ByteBuffer out) {
        id.writeTo(out);
        out.putLong(startOffset).putLong(endOffset).putInt(lastLeaderEpoch).putLong(sizeBytes);
        out.putInt(indexPosition).putInt(indexBytes).putLong(maxTimestampMs).putLong(uploadTimeMs);
    }
}
