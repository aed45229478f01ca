// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Decompresses the records of a batch incrementally into a sliding buffer, so that only the
/// current record and some read-ahead are in memory, regardless of the size of the batch.
///
/// Sizes declared in the input are not trusted: the buffer doubles only when it is full of
/// decompressed data. Not thread-safe.
final class DecompressionWindow implements AutoCloseable {

    /// The size of the per-thread buffer for [#scanning], which avoids an allocation for small
    /// batches.
    private static final int SCAN_BUFFER_BYTES = 64 * 1024;

    private static final ThreadLocal<byte[]> SCAN_BUFFER =
            ThreadLocal.withInitial(() -> new byte[SCAN_BUFFER_BYTES]);

    private static final int MIN_INITIAL_BYTES = 1024;
    private static final int CHUNK_BYTES = 64 * 1024;

    private final InputStream in;
    private final Compression compression;
    private final int compressedBytes;
    private final int maxBatchBytes;
    private final int maxRecordBytes;
    private final boolean isReused;

    private byte[] memory;
    private ByteBuffer bytes;
    private int end;
    private int decompressedBytes;
    private boolean isExhausted;

    private DecompressionWindow(
            RecordBatch batch,
            int maxBatchBytes,
            int maxRecordBytes,
            boolean isReused,
            byte[] memory) {
        var block = batch.records();
        this.compression = batch.compression();
        this.compressedBytes = block.remaining();
        this.maxBatchBytes = maxBatchBytes;
        this.maxRecordBytes = maxRecordBytes;
        this.isReused = isReused;
        this.memory = memory;
        this.bytes = ByteBuffer.wrap(memory);
        try {
            this.in = Codecs.decompressing(compression, block);
        } catch (IOException | RuntimeException e) {
            throw corrupt(e);
        }
    }

    /// Creates a window that never overwrites decompressed bytes, so that records remain valid for
    /// as long as they are referenced.
    static DecompressionWindow retaining(RecordBatch batch, int maxBatchBytes) {
        long guess = 8L * batch.sizeBytes();
        var first = new byte[Math.clamp(guess, MIN_INITIAL_BYTES, CHUNK_BYTES)];
        return new DecompressionWindow(batch, maxBatchBytes, Integer.MAX_VALUE, false, first);
    }

    /// Creates a window for a single pass, in which a record may overwrite the previous one. It
    /// uses a thread-local buffer, so a thread may have only one such window open at a time.
    ///
    /// @param maxRecordBytes the size at which decompression of a single record is abandoned
    static DecompressionWindow scanning(RecordBatch batch, int maxRecordBytes) {
        return new DecompressionWindow(
                batch, RecordLimits.MAX_BATCH_BYTES, maxRecordBytes, true, SCAN_BUFFER.get());
    }

    /// Returns the buffer that holds the decompressed bytes, from index 0 to [#end].
    ByteBuffer bytes() {
        return bytes;
    }

    /// Returns the end of the decompressed bytes in [#bytes], exclusive.
    int end() {
        return end;
    }

    /// Returns the approximate memory of this window and its decompressor, in bytes.
    long memoryBytes() {
        if (compression == Compression.ZSTD) {
            // The native decompressor may keep all its output. Rounding up keeps the result stable.
            return memory.length + 2L * Integer.highestOneBit(decompressedBytes);
        }
        return memory.length
                + (in instanceof Codecs.BufferingDecompressor codec ? codec.bufferBytes() : 0);
    }

    /// Decompresses until `wantedBytes` bytes are available or the input ends. May change [#bytes]
    /// and [#end].
    ///
    /// @param from the index of the first byte that is still needed
    /// @param wantedBytes the number of bytes needed, starting at `from`
    /// @return the new index of the byte that was at `from`
    /// @throws RecordTooLargeException if `wantedBytes` exceeds the maximum record size and the
    ///   input contains at least that maximum
    int ensure(int from, int wantedBytes) {
        int at = from;
        int needed = Math.min(wantedBytes, maxRecordBytes);
        while (end - at < needed && !isExhausted) {
            if (end == memory.length) {
                compactOrGrow(at);
                at = 0;
            }
            read();
        }
        if (needed < wantedBytes && end - at >= needed) {
            throw new RecordTooLargeException(wantedBytes);
        }
        return at;
    }

    private void compactOrGrow(int from) {
        int retainedBytes = end - from;
        if (!isReused) {
            // Earlier records still refer to the old array, so it must not be overwritten.
            var next = new byte[Math.max(CHUNK_BYTES, 2 * retainedBytes)];
            System.arraycopy(memory, from, next, 0, retainedBytes);
            use(next);
        } else if (from > 0) {
            System.arraycopy(memory, from, memory, 0, retainedBytes);
        } else {
            use(Arrays.copyOf(memory, 2 * retainedBytes));
        }
        end = retainedBytes;
    }

    private void use(byte[] larger) {
        memory = larger;
        bytes = ByteBuffer.wrap(larger);
    }

    private void read() {
        int read;
        try {
            read = in.read(memory, end, memory.length - end);
        } catch (IOException | RuntimeException e) {
            throw corrupt(e);
        }
        if (read < 0) {
            isExhausted = true;
            return;
        }
        end += read;
        decompressedBytes += read;
        if (decompressedBytes > maxBatchBytes) {
            throw new DecompressedSizeExceededException(compressedBytes, maxBatchBytes);
        }
    }

    private RecordFormatException corrupt(Exception e) {
        return e instanceof RecordFormatException known
                ? known
                : new CorruptBatchException(
                        "cannot decompress the records with codec " + compression.lowerCaseName(),
                        e);
    }

    /// Releases the decompressor. Idempotent.
    @Override
    public void close() {
        isExhausted = true;
        try {
            in.close();
        } catch (IOException e) {
            throw corrupt(e); // In-memory streams do not fail.
        }
    }
}
