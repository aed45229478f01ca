// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.List;

/// The result of checking a record batch with [BatchValidator]. Invalid input from clients is
/// expected, so failures are returned as values instead of being thrown.
public sealed interface BatchValidationResult {

    /// The batch passed the check.
    ///
    /// @param batch a view into the buffer that was checked
    record Valid(RecordBatch batch) implements BatchValidationResult {}

    /// The batch can be appended after [RecordBatch#stampMaxTimestamp] has corrected its header.
    /// Kafka's brokers always write this field themselves, so some producers do not set it. Also
    /// returned for a batch that is marked with a log append time and is not a copy.
    ///
    /// @param batch view into the buffer that was checked
    /// @param maxTimestampMs the largest record timestamp, or -1 if all are negative
    record WrongMaxTimestamp(RecordBatch batch, long maxTimestampMs)
            implements BatchValidationResult {}

    /// Keys are required, and some records have none.
    ///
    /// @param count the number of records without a key, at least 1
    /// @param indexes positions in the batch, from 0 and ascending, of the first [#MAX_INDEXES] of
    ///   these records
    record MissingKeys(int count, List<Integer> indexes) implements BatchValidationResult {

        /// The maximum size of [#indexes].
        public static final int MAX_INDEXES = 10_000;
    }

    /// The bytes are not a valid batch.
    ///
    /// @param field the invalid field, named as in [RecordBatchFormat], or `batch` for the batch as
    ///   a whole
    /// @param reason a description that can be returned to the sender; never contains record
    ///   content
    record Malformed(String field, String reason) implements BatchValidationResult {}

    /// The batch exceeds the maximum batch size.
    ///
    /// @param sizeBytes the size of the batch, including its header
    /// @param limitBytes the maximum size, inclusive
    record TooLarge(int sizeBytes, int limitBytes) implements BatchValidationResult {}

    /// A record exceeds the size that every consumer can receive.
    ///
    /// @param recordIndex the index of the record in the batch, from 0
    /// @param sizeBytes the estimated size of the record as a protobuf message of its own
    /// @param limitBytes [RecordLimits#MAX_RECORD_BYTES], or the maximum batch size if that is
    ///   larger
    record RecordTooLarge(int recordIndex, int sizeBytes, int limitBytes)
            implements BatchValidationResult {}

    /// The decompressed records of the batch exceed the size that every consumer can read.
    ///
    /// @param compressedBytes the compressed size of the records
    /// @param limitBytes [RecordLimits#MAX_BATCH_BYTES]
    record DecompressedTooLarge(int compressedBytes, long limitBytes)
            implements BatchValidationResult {}
}
