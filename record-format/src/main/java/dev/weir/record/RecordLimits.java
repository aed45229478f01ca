// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Limits on the decompressed size of records and batches. They are enforced on append, so every
/// consumer can read every stored batch, regardless of its compression ratio.
public final class RecordLimits {

    /// The maximum decompressed size of a batch's records, in bytes, inclusive.
    public static final int MAX_BATCH_BYTES = 64 * 1024 * 1024;

    /// The maximum size of one record as a protobuf message, in bytes, inclusive. gRPC libraries
    /// accept 4 MiB by default; the margin leaves space for the topic name and the other fields of
    /// the response.
    public static final int MAX_RECORD_BYTES = 4 * 1024 * 1024 - 64 * 1024;

    /// Returns the record size limit for a topic whose maximum batch size is `maxBatchBytes`. If a
    /// topic allows batches above [#MAX_RECORD_BYTES], its consumers are assumed to be configured
    /// for that size.
    static int maxRecordBytes(int maxBatchBytes) {
        return Math.max(MAX_RECORD_BYTES, maxBatchBytes);
    }

    private RecordLimits() {}
}
