// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import org.apache.kafka.common.protocol.Errors;

import java.nio.ByteBuffer;

/// Checks that the records of one partition in a Produce request are a single batch that the
/// request's version allows, with the error codes of Kafka's `ProduceRequest.validateRecords`. The
/// partition validates the batch's contents afterwards. Stateless.
final class BatchFramingValidator {

    /// The size of the smallest message of any format, after the length prefix.
    private static final int MIN_MESSAGE_BYTES = 14;

    private static final int ZSTD_VERSION = 7;

    private BatchFramingValidator() {}

    /// Validates the framing of one partition's records.
    ///
    /// @param records the bytes from index 0 to the limit
    /// @return `NONE` if the records can be passed on to the partition
    static Errors check(ByteBuffer records, short version) {
        if (records.limit() <= RecordBatchFormat.MAGIC_POSITION) {
            return Errors.INVALID_RECORD;
        }
        int length = records.getInt(RecordBatchFormat.BATCH_LENGTH_POSITION);
        byte magic = records.get(RecordBatchFormat.MAGIC_POSITION);
        if (length < MIN_MESSAGE_BYTES || magic < 0 || magic > RecordBatchFormat.MAGIC) {
            return Errors.CORRUPT_MESSAGE;
        }
        if (magic != RecordBatchFormat.MAGIC
                || records.limit() < RecordBatchFormat.HEADER_BYTES
                || length != records.limit() - RecordBatchFormat.LENGTH_PREFIX_BYTES) {
            return Errors.INVALID_RECORD;
        }
        var batch = RecordBatch.peek(records, 0);

        int codec = batch.attributes() & RecordBatchFormat.COMPRESSION_MASK;
        if (codec == Compression.ZSTD.id() && version < ZSTD_VERSION) {
            return Errors.UNSUPPORTED_COMPRESSION_TYPE;
        }
        return Errors.NONE;
    }

    /// Returns whether the base offset is 0, as required of producers.
    ///
    /// @param records must have passed [#check]
    static boolean startsAtZero(ByteBuffer records) {
        return RecordBatch.peek(records, 0).baseOffset() == 0;
    }
}
