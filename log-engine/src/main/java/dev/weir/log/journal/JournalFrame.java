// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/// The bytes of one write to the write-ahead [Journal]. This class also defines their format.
///
/// All fields are big-endian; positions and sizes are in bytes.
///
/// | at | size | frame field | note |
/// |---:|-----:|---|---|
/// | 0 | 8 | journal ID | random, so old journal data or record contents cannot mimic a frame |
/// | 8 | 4 | CRC | CRC-32C of the rest of the frame |
/// | 12 | 4 | size | of the whole frame, without the zeros that fill its last block |
/// | 16 | 8 | sequence | consecutive, from 1 |
/// | 24 | … | entries | |
///
/// | at | size | entry field | note |
/// |---:|-----:|---|---|
/// | 0 | 16 | topic ID | |
/// | 16 | 4 | partition | |
/// | 20 | 8 | base offset | of the segment |
/// | 28 | 8 | nonce | of the segment; see [SegmentIdentity] |
/// | 36 | 4 | position | of the batches in the segment |
/// | 40 | 4 | size | of the batches |
/// | 44 | … | batches | |
///
/// @param bytes the whole frame, from index 0 to the limit
record JournalFrame(ByteBuffer bytes) {
    static final int HEADER_BYTES = 24;
    static final int ENTRY_HEADER_BYTES = 44;

    private static final int CRC_INDEX = 8;
    private static final int SIZE_INDEX = 12;
    private static final int SEQUENCE_INDEX = 16;

    /// One byte. Random data is this similar to an ID with a probability below one in a billion.
    private static final int MAX_WRONG_ID_BITS = 8;

    /// Identifies a segment within its data directory.
    record SegmentKey(TopicIdPartition partition, long baseOffset, long nonce) {}

    /// Batches that were appended to a segment at `position`.
    record Entry(SegmentKey segment, int position, ByteBuffer batches) {
        long baseOffset() {
            return RecordBatch.peek(batches, 0).baseOffset();
        }

        int leaderEpoch() {
            return RecordBatch.peek(batches, 0).leaderEpoch();
        }

        /// Returns the leader epoch of the last batch.
        int lastLeaderEpoch() {
            int epoch = 0;
            for (int index = 0; index < batches.limit(); ) {
                var batch = RecordBatch.peek(batches, index);
                epoch = batch.leaderEpoch();
                index += batch.sizeBytes();
            }
            return epoch;
        }

        int endPosition() {
            return position + batches.limit();
        }

        /// Returns the offset after the last batch.
        long endOffset() {
            long endOffset = 0;
            for (int index = 0; index < batches.limit(); ) {
                var batch = RecordBatch.peek(batches, index);
                endOffset = batch.nextOffset();
                index += batch.sizeBytes();
            }
            return endOffset;
        }
    }

    /// Writes the header of an entry. Its batches must follow.
    static void putEntryHeader(ByteBuffer frame, SegmentIdentity segment, int position, int bytes) {
        frame.putLong(segment.topicId().getMostSignificantBits())
                .putLong(segment.topicId().getLeastSignificantBits())
                .putInt(segment.partition())
                .putLong(segment.baseOffset())
                .putLong(segment.nonce())
                .putInt(position)
                .putInt(bytes);
    }

    /// Fills in the header of a frame that starts at index 0 and ends at the buffer's position.
    static void putHeader(ByteBuffer frame, long journalId, long sequence) {
        int size = frame.position();
        frame.putLong(0, journalId).putInt(SIZE_INDEX, size).putLong(SEQUENCE_INDEX, sequence);
        frame.putInt(CRC_INDEX, crc(frame, 0, size));
    }

    /// Returns the frame at an index, if there is an intact one of this journal.
    static Optional<JournalFrame> at(ByteBuffer buffer, int index, long journalId) {
        int available = buffer.limit() - index;
        if (available < HEADER_BYTES || buffer.getLong(index) != journalId) {
            return Optional.empty();
        }
        int size = buffer.getInt(index + SIZE_INDEX);
        boolean isIntact =
                size >= HEADER_BYTES
                        && size <= available
                        && buffer.getInt(index + CRC_INDEX) == crc(buffer, index, size);
        return isIntact
                ? Optional.of(new JournalFrame(buffer.slice(index, size)))
                : Optional.empty();
    }

    /// Returns whether the bytes at an index, which are not an intact frame, were meant to be one.
    /// The fault may be in the journal ID itself, so a similar ID counts.
    static boolean isDamagedAt(ByteBuffer buffer, int index, long journalId) {
        if (buffer.limit() - index < Long.BYTES) {
            return false;
        }
        long id = buffer.getLong(index);
        return id != 0 && Long.bitCount(id ^ journalId) <= MAX_WRONG_ID_BITS;
    }

    long sequence() {
        return bytes.getLong(SEQUENCE_INDEX);
    }

    int sizeBytes() {
        return bytes.limit();
    }

    /// Returns the entries, whose batches share this frame's memory.
    List<Entry> entries() {
        var entries = new ArrayList<Entry>();
        var rest = bytes.duplicate().position(HEADER_BYTES);
        while (rest.hasRemaining()) {
            var partition =
                    new TopicIdPartition(new UUID(rest.getLong(), rest.getLong()), rest.getInt());
            var segment = new SegmentKey(partition, rest.getLong(), rest.getLong());
            int position = rest.getInt();
            int size = rest.getInt();
            entries.add(new Entry(segment, position, rest.slice(rest.position(), size)));
            rest.position(rest.position() + size);
        }
        return entries;
    }

    private static int crc(ByteBuffer buffer, int index, int size) {
        var crc = new CRC32C();
        crc.update(buffer.slice(index + SIZE_INDEX, size - SIZE_INDEX));
        return (int) crc.getValue();
    }
}
