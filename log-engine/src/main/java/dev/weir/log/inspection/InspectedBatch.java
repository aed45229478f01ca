// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.inspection;

import dev.weir.record.RecordBatch;

import java.nio.file.Path;

/// The location and header fields of a stored batch with a valid CRC, as reported by
/// [LogInspector].
///
/// @param file the segment file
/// @param position the byte position of the batch in the file
/// @param sizeBytes the size of the batch, including its header
/// @param lastOffset the last offset of the batch, inclusive
/// @param producerId the producer ID, or -1 if there is none
/// @param producerEpoch the producer epoch, or -1 if there is none
/// @param baseSequence the first sequence number, or -1 if there is none
/// @param attributes the codec and flags, as stored in the header
/// @param crc the CRC-32C stored in the header
public record InspectedBatch(
        Path file,
        long position,
        int sizeBytes,
        long baseOffset,
        long lastOffset,
        int leaderEpoch,
        int recordCount,
        long maxTimestampMs,
        long producerId,
        short producerEpoch,
        int baseSequence,
        short attributes,
        int crc) {

    static InspectedBatch of(Path file, long position, RecordBatch batch) {
        return new InspectedBatch(
                file,
                position,
                batch.sizeBytes(),
                batch.baseOffset(),
                batch.lastOffset(),
                batch.leaderEpoch(),
                batch.recordCount(),
                batch.maxTimestampMs(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.attributes(),
                batch.crc());
    }
}
