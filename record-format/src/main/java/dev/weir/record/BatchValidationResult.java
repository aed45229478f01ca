// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.List;

/// What [BatchValidator] found. All cases are ordinary: anyone may send anything.
public sealed interface BatchValidationResult {

    /// The batch can be appended.
    ///
    /// @param batch view into the buffer that was checked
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

    /// The bytes are not an acceptable batch.
    ///
    /// @param field the field at fault, named as in [RecordBatchFormat]; `batch` if it is the whole
    /// @param reason what is wrong, numbers included, fit for the sender; holds no content
    record Malformed(String field, String reason) implements BatchValidationResult {}

    /// The batch is longer than its receiver takes.
    ///
    /// @param sizeBytes its size
    /// @param limitBytes largest size taken, inclusive
    record TooLarge(int sizeBytes, int limitBytes) implements BatchValidationResult {}

    /// A record is larger than every reader takes.
    ///
    /// @param recordIndex its place in the batch, from 0
    /// @param sizeBytes its size as a message of its own
    /// @param limitBytes [RecordLimits#MAX_RECORD_BYTES], or more where larger batches are taken
    record RecordTooLarge(int recordIndex, int sizeBytes, int limitBytes)
            implements BatchValidationResult {}

    /// The batch's records are larger than every reader takes when they are decompressed.
    ///
    /// @param compressedBytes their size in the batch
    /// @param limitBytes [RecordLimits#MAX_BATCH_BYTES]
    record DecompressedTooLarge(int compressedBytes, long limitBytes)
            implements BatchValidationResult {}
}
