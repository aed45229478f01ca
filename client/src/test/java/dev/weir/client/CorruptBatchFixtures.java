// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import java.util.Arrays;
import java.util.List;

/// Builds record batches that have a valid CRC but malformed records.
final class CorruptBatchFixtures {

    private CorruptBatchFixtures() {}

    /// Returns a batch of records with one-byte values, one of which has an invalid length.
    ///
    /// @param firstCorruptIndex the index of the first record that cannot be read
    static byte[] withRecords(int count, int firstCorruptIndex) {
        var builder = new RecordBatchBuilder(Compression.NONE, 10_000);
        for (int i = 0; i < count; i++) {
            builder.tryAppend(0, (byte[]) null, new byte[] {(byte) i}, List.of());
        }
        var batch = builder.build();
        int recordBytes = (batch.limit() - RecordBatchFormat.HEADER_BYTES) / count;
        int lengthAt = RecordBatchFormat.HEADER_BYTES + firstCorruptIndex * recordBytes;
        batch.put(lengthAt, (byte) 2);
        batch.putInt(RecordBatchFormat.CRC_POSITION, RecordBatch.at(batch, 0).computeCrc());
        return Arrays.copyOf(batch.array(), batch.limit());
    }
}
