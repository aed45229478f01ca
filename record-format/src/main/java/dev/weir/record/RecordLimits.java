// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// What records may become when they are decompressed. A batch is held to it when it is appended,
/// so every reader can read every stored batch, whatever compresses how.
public final class RecordLimits {

    /// Largest size of a batch's records, decompressed, in bytes, inclusive.
    public static final int MAX_BATCH_BYTES = 64 * 1024 * 1024;

    /// Largest size of one record as a message of its own, in bytes, inclusive: gRPC's libraries
    /// take 4 MiB unless told otherwise, and around the record there are a topic's name and some
    /// numbers.
    public static final int MAX_RECORD_BYTES = 4 * 1024 * 1024 - 64 * 1024;

    /// The same where larger batches are taken: who has such topics has readers that take them.
    ///
    /// @param maxBatchBytes largest batch that is taken, in bytes
    static int maxRecordBytes(int maxBatchBytes) {
        return Math.max(MAX_RECORD_BYTES, maxBatchBytes);
    }

    private RecordLimits() {}
}
