// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.xerial.snappy.Snappy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/// Builds a record batch that is compressed more tightly than Weir would compress it. Tests use it
/// for the case in which log compaction recompresses a batch and the result is larger than the
/// original.
public final class WellCompressedBatch {

    private WellCompressedBatch() {}

    /// Returns the keys `k0` to `k63` in one Snappy block, as librdkafka does. Weir writes smaller
    /// blocks, each of which repeats what the values have in common.
    ///
    /// @param uniqueBytes how many of the 7,000 bytes of a value differ; with 0, the batch cannot
    ///   be rewritten
    public static ByteBuffer of(int uniqueBytes) throws IOException {
        var random = new Random(1);
        var value = new byte[7_000];
        var unique = new byte[uniqueBytes];
        random.nextBytes(value);
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (int i = 0; i < 64; i++) {
            random.nextBytes(unique);
            System.arraycopy(unique, 0, value, 0, uniqueBytes);
            builder.tryAppend(1_000, ("k" + i).getBytes(UTF_8), value, List.of());
        }
        var plain = builder.build();
        var records = new byte[plain.limit() - HEADER_BYTES];
        plain.get(HEADER_BYTES, records);
        var block = Snappy.compress(records);
        var batch = ByteBuffer.allocate(HEADER_BYTES + block.length);
        batch.put(plain.limit(HEADER_BYTES)).put(block).flip();
        batch.putInt(
                RecordBatchFormat.BATCH_LENGTH_POSITION,
                batch.limit() - RecordBatchFormat.LENGTH_PREFIX_BYTES);
        batch.putShort(RecordBatchFormat.ATTRIBUTES_POSITION, (short) Compression.SNAPPY.id());
        batch.putInt(RecordBatchFormat.CRC_POSITION, RecordBatch.at(batch, 0).computeCrc());
        return batch;
    }
}
