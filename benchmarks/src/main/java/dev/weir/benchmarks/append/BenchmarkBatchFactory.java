// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/// Batches to append.
final class BenchmarkBatchFactory {

    private static final int RECORD_BYTES = 1024;
    private static final long TIMESTAMP_MS = 1_700_000_000_000L;

    private BenchmarkBatchFactory() {}

    /// A batch of records of 1 KiB, and smaller ones for what is left of that many bytes.
    static ByteBuffer withMaxBytes(int maxBytes) {
        var random = new Random(1);
        var builder = new RecordBatchBuilder(Compression.NONE, maxBytes);
        for (var valueBytes = Math.min(maxBytes, RECORD_BYTES); valueBytes > 0; valueBytes /= 2) {
            var value = new byte[valueBytes];
            random.nextBytes(value);
            while (builder.tryAppend(TIMESTAMP_MS, (byte[]) null, value, List.of())) {
                // Until none of this length has room.
            }
        }
        var built = builder.build();
        return ByteBuffer.allocateDirect(built.remaining()).put(built).flip();
    }
}
