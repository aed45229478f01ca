// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.ATTRIBUTES_POSITION;
import static dev.weir.record.RecordBatchFormat.BATCH_LENGTH_POSITION;
import static dev.weir.record.RecordBatchFormat.COMPRESSION_MASK;
import static dev.weir.record.RecordBatchFormat.CRC_POSITION;
import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;
import static dev.weir.record.RecordBatchFormat.LENGTH_PREFIX_BYTES;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/// Converts a produced batch to another codec. The records keep their bytes, and the header keeps
/// every field but the codec, the length and the CRC, so producer ids, sequence numbers and
/// timestamps are unaffected. The decompressed records are never in memory at once.
///
/// Immutable.
///
/// @param level as in Kafka's `compression.CODEC.level`; ignored by a codec without levels
/// @param maxBatchBytes the maximum size of a batch before and after the conversion, inclusive
public record BatchRecompressor(Compression target, int level, int maxBatchBytes) {

    private static final int CHUNK_BYTES = 16 * 1024;
    private static final int CHECKPOINT_BYTES = 1024 * 1024;

    /// The result of a conversion.
    public sealed interface Result {

        /// @param batch a new writable buffer, from index 0 to its capacity
        record Converted(ByteBuffer batch) implements Result {}

        /// The converted batch would exceed the maximum size.
        record TooLarge() implements Result {}

        /// The batch is corrupt or exceeds a limit as it is. [BatchValidator] gives the reason.
        record Invalid() implements Result {}
    }

    /// Returns whether a batch has another codec than the target. Reads only its header.
    ///
    /// @param batch from index 0 to the limit; need not be well-formed
    public boolean appliesTo(ByteBuffer batch) {
        return batch.limit() >= HEADER_BYTES
                && (RecordBatch.peek(batch, 0).attributes() & COMPRESSION_MASK) != target.id();
    }

    /// Converts a batch without changing it. Its records are not parsed, so the result must still
    /// be validated.
    ///
    /// @param batch from index 0 to the limit; one that this recompressor [applies to][#appliesTo]
    /// @param checkpoint runs after each MiB of records, and may throw to abandon the work
    public Result convert(ByteBuffer batch, Runnable checkpoint) {
        var source = RecordBatch.peek(batch, 0);
        // The result gets a new CRC, which must not hide a corruption.
        if (batch.limit() > maxBatchBytes
                || source.batchLength() != batch.limit() - LENGTH_PREFIX_BYTES
                || source.crc() != source.computeCrc()) {
            return new Result.Invalid();
        }
        var out = new ByteArrayOutputStream();
        out.writeBytes(new byte[HEADER_BYTES]);
        try {
            if (!copyRecords(source, out, checkpoint)) {
                return new Result.Invalid();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // In-memory streams do not fail.
        }
        if (out.size() > maxBatchBytes) {
            return new Result.TooLarge();
        }
        var result = ByteBuffer.wrap(out.toByteArray()).put(0, batch, 0, HEADER_BYTES);
        result.putInt(BATCH_LENGTH_POSITION, result.limit() - LENGTH_PREFIX_BYTES)
                .putShort(
                        ATTRIBUTES_POSITION,
                        (short) ((source.attributes() & ~COMPRESSION_MASK) | target.id()));
        return new Result.Converted(
                result.putInt(CRC_POSITION, RecordBatch.at(result, 0).computeCrc()));
    }

    /// Stops early once `out` exceeds the maximum size. Returns false if the records are invalid.
    private boolean copyRecords(RecordBatch source, ByteArrayOutputStream out, Runnable checkpoint)
            throws IOException {
        try (var window = DecompressionWindow.scanning(source, Integer.MAX_VALUE);
                var compressor = Codecs.compressing(target, level, out)) {
            int uncheckedBytes = 0;
            int at = window.ensure(0, CHUNK_BYTES);
            while (at < window.end() && out.size() <= maxBatchBytes) {
                if (uncheckedBytes >= CHECKPOINT_BYTES) {
                    uncheckedBytes = 0;
                    checkpoint.run();
                }
                int length = window.end() - at;
                compressor.write(window.bytes().array(), at, length);
                uncheckedBytes += length;
                at = window.ensure(window.end(), CHUNK_BYTES);
            }
            return true;
        } catch (RecordFormatException ignored) {
            return false;
        }
    }
}
