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

/// Validates record batches, both those that producers send and those that are read from storage.
///
/// Produced batches are checked more strictly than stored ones, because compaction can leave offset
/// gaps and empty batches.
///
/// Stateless and thread-safe. Does not change the position or limit of a buffer.
public final class BatchValidator {

    private enum Mode {
        APPEND,
        KEYED_APPEND,
        COPY
    }

    private BatchValidator() {}

    /// Validates a produced batch on the leader, before it is appended.
    ///
    /// The following are rejected:
    ///
    /// - anything other than exactly one batch with magic 2, a correct CRC and a known codec;
    /// - control batches, and attributes that a producer must not set;
    /// - a transactional batch without a producer ID;
    /// - a batch without records, or with a record count other than `lastOffsetDelta + 1`;
    /// - a producer ID below -1, or a producer ID without an epoch and a sequence;
    /// - invalid lengths or varints, offset deltas other than 0, 1, 2, …, or bytes after the last
    ///   record;
    /// - sizes above [RecordLimits].
    ///
    /// Compressed records are checked while they are decompressed. `baseOffset` and `leaderEpoch`
    /// are ignored, because the leader assigns them.
    ///
    /// @param buffer a big-endian buffer
    /// @param position the absolute index of the first received byte
    /// @param lengthBytes the number of received bytes
    /// @param maxBatchBytes the maximum batch size, inclusive
    /// @return `WrongMaxTimestamp` if the batch is valid except for that header field
    public static BatchValidationResult checkForAppend(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes) {
        return check(buffer, position, lengthBytes, maxBatchBytes, Mode.APPEND);
    }

    /// Like [#checkForAppend], but for a compacted topic. Returns `MissingKeys` unless every record
    /// has a key. An empty key counts as a key.
    public static BatchValidationResult checkForKeyedAppend(
            ByteBuffer buffer, int position, int lengthBytes, int maxBatchBytes) {
        return check(buffer, position, lengthBytes, maxBatchBytes, Mode.KEYED_APPEND);
    }

    /// Validates a batch that is copied from another log with its original offsets, which may have
    /// gaps.
    ///
    /// Like [#checkForAppend], except that offset deltas only have to increase, up to
    /// `lastOffsetDelta`. The batch may be empty, in which case it covers a range of offsets
    /// without records. It must not have a producer ID, and it may keep the log append time of the
    /// source broker.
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
                    "batch",
                    "batch of "
                            + lengthBytes
                            + " bytes is shorter than the batch header of "
                            + HEADER_BYTES
                            + " bytes");
        }
        var batch = RecordBatch.peek(buffer, position);
        if (batch.magic() != MAGIC) {
            return wrongMagic(batch);
        }
        if (batch.batchLength() != lengthBytes - LENGTH_PREFIX_BYTES) {
            return new Malformed(
                    "batchLength",
                    "batchLength "
                            + batch.batchLength()
                            + " does not match the "
                            + lengthBytes
                            + " bytes received; expected exactly one batch");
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

    /// Validates the header and the CRC of a stored batch, without parsing its records. Used by
    /// followers, recovery and the scrubber.
    ///
    /// @param buffer a big-endian buffer
    /// @param position the absolute index of the batch's first byte; other data may follow the
    ///   batch
    /// @param maxBatchBytes the maximum batch size, inclusive
    /// @return `Malformed` if the batch is invalid or incomplete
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
                    "incomplete batch: batchLength "
                            + batch.batchLength()
                            + ", but only "
                            + (buffer.limit() - position)
                            + " bytes are available");
        }
        int crc = batch.computeCrc();
        return crc == batch.crc() ? valid : wrongCrc(batch, crc);
    }

    /// Performs the checks of [#checkStored] that need only the 61-byte header, so that recovery
    /// can determine how much to read.
    ///
    /// @param buffer a big-endian buffer
    /// @param position the absolute index of the batch's first byte
    /// @param maxBatchBytes the maximum batch size, inclusive
    /// @return if the header is valid, `Valid` with a view of which only the header may be read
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
                    "incomplete batch header: "
                            + (buffer.limit() - position)
                            + " bytes available, "
                            + HEADER_BYTES
                            + " needed");
        }
        var batch = RecordBatch.peek(buffer, position);
        if (batch.magic() != MAGIC) {
            return wrongMagic(batch);
        }
        if (batch.batchLength() < HEADER_BYTES - LENGTH_PREFIX_BYTES) {
            return new Malformed(
                    "batchLength",
                    "batchLength " + batch.batchLength() + " is too small for a batch header");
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
                    "invalid offset range: baseOffset "
                            + batch.baseOffset()
                            + ", lastOffsetDelta "
                            + batch.lastOffsetDelta());
        }
        if (batch.recordCount() < 0 || batch.recordCount() - 1 > batch.lastOffsetDelta()) {
            return new Malformed(
                    "recordCount",
                    "recordCount "
                            + batch.recordCount()
                            + " is inconsistent with lastOffsetDelta "
                            + batch.lastOffsetDelta());
        }
        return new Valid(batch);
    }

    private static Malformed wrongMagic(RecordBatch batch) {
        return new Malformed(
                "magic",
                "unsupported magic " + batch.magic() + "; only magic " + MAGIC + " is supported");
    }

    private static Malformed wrongCrc(RecordBatch batch, int computed) {
        return new Malformed(
                "crc",
                "CRC mismatch: stored "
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
            return new Malformed("attributes", "clients are not allowed to write control batches");
        }
        if (batch.isTransactional() && !batch.hasProducerId()) {
            return new Malformed("attributes", "a transactional batch must have a producer id");
        }
        int allowed = COMPRESSION_MASK | LOG_APPEND_TIME_MASK | TRANSACTIONAL_MASK;
        if ((attributes & ~allowed) != 0) {
            return new Malformed(
                    "attributes",
                    "attributes 0x"
                            + Integer.toHexString(attributes & 0xffff)
                            + " contain flags that a producer must not set");
        }
        if (isCopy) {
            return checkCopiedHeader(batch);
        }
        if (batch.recordCount() < 1) {
            return new Malformed(
                    "recordCount",
                    "recordCount "
                            + batch.recordCount()
                            + " is invalid; a batch must contain at least one record");
        }
        if (batch.lastOffsetDelta() != batch.recordCount() - 1) {
            return new Malformed(
                    "lastOffsetDelta",
                    "lastOffsetDelta "
                            + batch.lastOffsetDelta()
                            + " is inconsistent with recordCount "
                            + batch.recordCount());
        }
        return checkProducerFields(batch);
    }

    private static BatchValidationResult checkCopiedHeader(RecordBatch batch) {
        if (batch.hasProducerId()) {
            return new Malformed(
                    "producerId",
                    "a batch that is copied with its original offsets must not have a producer id");
        }
        if (batch.recordCount() == 0 && batch.sizeBytes() != HEADER_BYTES) {
            return new Malformed(
                    "batchLength", "a batch without records must not have bytes after its header");
        }
        if (batch.lastOffsetDelta() == Integer.MAX_VALUE) {
            return new Malformed("lastOffsetDelta", "the batch spans more than 2147483647 offsets");
        }
        return checkCounts(batch);
    }

    private static BatchValidationResult checkProducerFields(RecordBatch batch) {
        if (batch.producerId() < NO_PRODUCER_ID) {
            return new Malformed("producerId", "invalid producerId " + batch.producerId());
        }
        if (batch.hasProducerId()) {
            if (batch.producerEpoch() < 0) {
                return new Malformed(
                        "producerEpoch",
                        "producerEpoch "
                                + batch.producerEpoch()
                                + " must not be negative in a batch with a producer id");
            }
            if (batch.baseSequence() < 0) {
                return new Malformed(
                        "baseSequence",
                        "baseSequence "
                                + batch.baseSequence()
                                + " must not be negative in a batch with a producer id");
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
                        "records",
                        "record "
                                + i
                                + ": offsetDelta "
                                + cursor.offsetDelta()
                                + " is out of sequence");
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
                    "records", "unexpected bytes after the last of " + recordCount + " records");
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
