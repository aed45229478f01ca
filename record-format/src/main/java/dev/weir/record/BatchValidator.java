// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import dev.weir.record.BatchValidationResult.DecompressedTooLarge;
import dev.weir.record.BatchValidationResult.Malformed;
import dev.weir.record.BatchValidationResult.RecordTooLarge;
import dev.weir.record.BatchValidationResult.TooLarge;
import dev.weir.record.BatchValidationResult.Valid;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Says whether bytes are a batch that may be appended, or that was stored. Stateless; any thread;
/// reads absolutely, so the buffer's position and limit stay as they are.
///
/// What a producer sends is held to more than what was stored, because later compaction may leave
/// gaps and empty batches.
public final class BatchValidator {

    private enum Mode {
        APPEND,
        KEYED_APPEND,
        COPY
    }

    private BatchValidator() {}

    /// The leader's check of what a producer sent, before anything is written.
    ///
    /// Refused: anything but exactly one batch of magic 2; a wrong CRC; an unknown codec; control
    /// batches and every attribute that is not a producer's to set; no records, or a count other
    /// than `lastOffsetDelta` + 1; a negative producer id other than -1; a producer id without
    /// epoch and sequence; a transactional batch. Every record is walked, compressed ones as they
    /// decompress: lengths and varints, offset deltas 0, 1, 2, …, nothing behind the last record,
    /// no size above [RecordLimits]. `baseOffset` and `leaderEpoch` are ignored: the leader stamps
    /// them.
    ///
    /// @param buffer big-endian
    /// @param position absolute index of the first byte sent
    /// @param lengthBytes bytes sent
    /// @param maxBatchBytes largest batch taken, inclusive
    /// @return `WrongMaxTimestamp` if the batch is valid except for that header field
    public static BatchValidationResult checkForAppend(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes) {
        return check(buffer, position, lengthBytes, maxBatchBytes, Mode.APPEND);
    }

    /// As [#checkForAppend], for a compacted topic: returns `MissingKeys` unless every record has a
    /// key. An empty key is a key.
    public static BatchValidationResult checkForKeyedAppend(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes) {
        return check(buffer, position, lengthBytes, maxBatchBytes, Mode.KEYED_APPEND);
    }

    /// The check of a batch that keeps its offsets: one of another log, which may lack some.
    ///
    /// As [#checkForAppend], but offset deltas only rise, up to `lastOffsetDelta`, and there may be
    /// no record at all: such a batch stands for offsets that have none. It belongs to no producer,
    /// and its time may be the one of the broker that took it.
    public static BatchValidationResult checkForCopy(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes) {
        return check(buffer, position, lengthBytes, maxBatchBytes, Mode.COPY);
    }

    private static BatchValidationResult check(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes, Mode mode) {
        boolean isCopy = mode == Mode.COPY;
        if (lengthBytes > maxBatchBytes) {
            return new TooLarge(lengthBytes, maxBatchBytes);
        }
        if (lengthBytes < HEADER_BYTES) {
            return new Malformed(
                    "batch", lengthBytes + " bytes; the header alone has " + HEADER_BYTES);
        }
        var batch = RecordBatch.peek(buffer, position);
        if (batch.magic() != MAGIC) {
            return new Malformed(
                    "magic", "magic " + batch.magic() + "; only " + MAGIC + " is known");
        }
        if (batch.batchLength() != lengthBytes - LENGTH_PREFIX_BYTES) {
            return new Malformed(
                    "batchLength",
                    "batchLength "
                            + batch.batchLength()
                            + " in "
                            + lengthBytes
                            + " bytes; exactly one batch is taken");
        }
        int crc = batch.computeCrc();
        if (crc != batch.crc()) {
            return wrongCrc(batch, crc);
        }
        var malformed = checkProducerHeader(batch, isCopy);
        if (malformed instanceof Malformed || (isCopy && batch.recordCount() == 0)) {
            return malformed;
        }
        int maxRecordBytes = RecordLimits.maxRecordBytes(maxBatchBytes);
        try (var cursor = RecordCursor.scanning(batch, maxRecordBytes)) {
            return validateRecords(batch, cursor, maxRecordBytes, mode);
        } catch (CorruptBatchException e) {
            return new Malformed("records", e.getMessage() + "");
        } catch (DecompressedSizeExceededException e) {
            return new DecompressedTooLarge(e.compressedBytes(), e.limitBytes());
        }
    }

    /// The check of one stored batch, by a follower, recovery or a scrub: header sanity and CRC.
    /// Records are not walked.
    ///
    /// @param buffer big-endian
    /// @param position absolute index of the batch's first byte; more may follow the batch
    /// @param maxBatchBytes largest batch there may be, inclusive
    /// @return `Malformed` for an incomplete batch as well
    public static BatchValidationResult checkStored(
            ByteBuffer buffer, int position, int maxBatchBytes) {
        var header = checkStoredHeader(buffer, position, maxBatchBytes);
        if (!(header instanceof Valid valid)) {
            return header;
        }
        var batch = valid.batch();
        if (batch.sizeBytes() > buffer.limit() - position) {
            return new Malformed(
                    "batchLength",
                    "batchLength "
                            + batch.batchLength()
                            + " with "
                            + (buffer.limit() - position)
                            + " bytes at hand");
        }
        int crc = batch.computeCrc();
        return crc == batch.crc() ? valid : wrongCrc(batch, crc);
    }

    /// The part of [#checkStored] that needs only the header's 61 bytes, so that recovery knows how
    /// much to read.
    ///
    /// @param buffer big-endian
    /// @param position absolute index of the batch's first byte
    /// @param maxBatchBytes largest batch there may be, inclusive
    /// @return `Valid` with a view of which only the header may be read
    public static BatchValidationResult checkStoredHeader(
            ByteBuffer buffer, int position, int maxBatchBytes) {
        var framing = checkFraming(buffer, position, maxBatchBytes);
        return framing instanceof Valid valid ? checkCounts(valid.batch()) : framing;
    }

    /// Checks only the fields that delimit a batch: the magic byte and the length.
    ///
    /// @param maxBatchBytes the largest size of the batch, including its header
    public static BatchValidationResult checkFraming(
            ByteBuffer buffer, int position, int maxBatchBytes) {
        if (buffer.limit() - position < HEADER_BYTES) {
            return new Malformed(
                    "batch",
                    (buffer.limit() - position) + " bytes; the header alone has " + HEADER_BYTES);
        }
        var batch = RecordBatch.peek(buffer, position);
        if (batch.magic() != MAGIC) {
            return new Malformed(
                    "magic", "magic " + batch.magic() + "; only " + MAGIC + " is known");
        }
        if (batch.batchLength() < HEADER_BYTES - LENGTH_PREFIX_BYTES) {
            return new Malformed(
                    "batchLength", "batchLength " + batch.batchLength() + " is less than a header");
        }
        if (batch.batchLength() > maxBatchBytes - LENGTH_PREFIX_BYTES) {
            return new TooLarge(
                    (int)
                            Math.min(
                                    Integer.MAX_VALUE,
                                    batch.batchLength() + (long) LENGTH_PREFIX_BYTES),
                    maxBatchBytes);
        }
        return new Valid(batch);
    }

    private static BatchValidationResult checkCounts(RecordBatch batch) {
        if (batch.baseOffset() < 0
                || batch.lastOffsetDelta() < 0
                || batch.baseOffset() > Long.MAX_VALUE - 1 - batch.lastOffsetDelta()) {
            return new Malformed(
                    "baseOffset",
                    "baseOffset "
                            + batch.baseOffset()
                            + ", lastOffsetDelta "
                            + batch.lastOffsetDelta());
        }
        if (batch.recordCount() < 0 || batch.recordCount() - 1 > batch.lastOffsetDelta()) {
            return new Malformed(
                    "recordCount",
                    "recordCount "
                            + batch.recordCount()
                            + " with lastOffsetDelta "
                            + batch.lastOffsetDelta());
        }
        return new Valid(batch);
    }

    private static Malformed wrongCrc(RecordBatch batch, int computed) {
        return new Malformed(
                "crc",
                "crc "
                        + Integer.toHexString(batch.crc())
                        + ", computed "
                        + Integer.toHexString(computed));
    }

    private static BatchValidationResult checkProducerHeader(RecordBatch batch, boolean isCopy) {
        int attributes = batch.attributes();
        if (Compression.forId(attributes & COMPRESSION_MASK).isEmpty()) {
            return new Malformed("attributes", "unknown codec " + (attributes & COMPRESSION_MASK));
        }
        if (batch.isControl()) {
            return new Malformed("attributes", "control batches are not taken from clients");
        }
        if (batch.isTransactional()) {
            return new Malformed(
                    "attributes",
                    "transactional batches are not taken: there are no transactions yet");
        }
        int allowed = COMPRESSION_MASK | LOG_APPEND_TIME_MASK;
        if ((attributes & ~allowed) != 0) {
            return new Malformed(
                    "attributes",
                    "attributes 0x"
                            + Integer.toHexString(attributes & 0xffff)
                            + ": only the codec is a producer's to set");
        }
        if (isCopy) {
            return checkCopiedHeader(batch);
        }
        if (batch.recordCount() < 1) {
            return new Malformed(
                    "recordCount", "recordCount " + batch.recordCount() + "; at least 1 is needed");
        }
        if (batch.lastOffsetDelta() != batch.recordCount() - 1) {
            return new Malformed(
                    "lastOffsetDelta",
                    "lastOffsetDelta "
                            + batch.lastOffsetDelta()
                            + " with recordCount "
                            + batch.recordCount());
        }
        return checkProducerFields(batch);
    }

    private static BatchValidationResult checkCopiedHeader(RecordBatch batch) {
        if (batch.hasProducerId()) {
            return new Malformed("producerId", "a batch that keeps its offsets has no producer");
        }
        if (batch.recordCount() == 0 && batch.sizeBytes() != HEADER_BYTES) {
            return new Malformed("batchLength", "bytes behind the header of a batch of no records");
        }
        if (batch.lastOffsetDelta() == Integer.MAX_VALUE) {
            return new Malformed("lastOffsetDelta", "more offsets than a batch can have");
        }
        return checkCounts(batch);
    }

    private static BatchValidationResult checkProducerFields(RecordBatch batch) {
        if (batch.producerId() < NO_PRODUCER_ID) {
            return new Malformed("producerId", "producerId " + batch.producerId());
        }
        if (batch.hasProducerId()) {
            if (batch.producerEpoch() < 0) {
                return new Malformed(
                        "producerEpoch",
                        "producerEpoch " + batch.producerEpoch() + " with a producer id");
            }
            if (batch.baseSequence() < 0) {
                return new Malformed(
                        "baseSequence",
                        "baseSequence " + batch.baseSequence() + " with a producer id");
            }
        }
        return new Valid(batch);
    }

    private static BatchValidationResult validateRecords(
            RecordBatch batch, RecordCursor cursor, int maxRecordBytes, Mode mode) {
        boolean isCopy = mode == Mode.COPY;
        long baseTimestampMs = batch.baseTimestampMs();
        long maxTimestampMs = RecordBatchFormat.NO_TIMESTAMP_MS;
        int keylessCount = 0;
        List<Integer> keyless = mode == Mode.KEYED_APPEND ? new ArrayList<>() : List.of();
        int lastDelta = -1;
        int recordCount = batch.recordCount();
        for (int i = 0; i < recordCount; i++) {
            try {
                cursor.advance();
            } catch (CorruptBatchException e) {
                return new Malformed("records", "record " + i + ": " + e.getMessage());
            } catch (RecordTooLargeException e) {
                return new RecordTooLarge(i, e.sizeBytes(), maxRecordBytes);
            }
            if (cursor.messageBytes() > maxRecordBytes) {
                return new RecordTooLarge(i, cursor.messageBytes(), maxRecordBytes);
            }
            boolean isInOrder =
                    isCopy
                            ? cursor.offsetDelta() > lastDelta
                                    && cursor.offsetDelta() <= batch.lastOffsetDelta()
                            : cursor.offsetDelta() == i;
            lastDelta = cursor.offsetDelta();
            if (!isInOrder) {
                return new Malformed(
                        "records", "record " + i + ": offsetDelta " + cursor.offsetDelta());
            }
            maxTimestampMs = Math.max(maxTimestampMs, baseTimestampMs + cursor.timestampDelta());
            if (mode == Mode.KEYED_APPEND && !cursor.hasKey()) {
                keylessCount++;
                if (keylessCount <= BatchValidationResult.MissingKeys.MAX_INDEXES) {
                    keyless.add(i);
                }
            }
        }
        if (cursor.hasMore()) {
            return new Malformed(
                    "records", "more bytes after the last of " + recordCount + " records");
        }
        if (keylessCount > 0) {
            return new BatchValidationResult.MissingKeys(keylessCount, List.copyOf(keyless));
        }
        // Only a copy keeps a log append time. Any other batch may have one from an earlier
        // attempt: a leader stamps in place, and the same bytes are forwarded again if it loses
        // leadership.
        boolean isWrong =
                batch.timestampType() == TimestampType.CREATE_TIME
                        ? maxTimestampMs != batch.maxTimestampMs()
                        : !isCopy;
        if (isWrong) {
            return new BatchValidationResult.WrongMaxTimestamp(batch, maxTimestampMs);
        }
        return new Valid(batch);
    }
}
