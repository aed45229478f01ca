// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Compressed records while they are decompressed: a window that moves on over them, so that no
/// more is in memory than one record and what came with it, however large the whole is.
///
/// No size that the input names is believed: memory grows by doubling, with what has come. One
/// thread at a time.
final class DecompressionWindow implements AutoCloseable {

    /// What checks look into, one a thread, so that a small batch costs no memory.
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

    /// For readers: what has been returned stays as it is, for as long as somebody has it.
    static DecompressionWindow retaining(RecordBatch batch, int maxBatchBytes) {
        long guess = 8L * batch.sizeBytes();
        var first = new byte[Math.clamp(guess, MIN_INITIAL_BYTES, CHUNK_BYTES)];
        return new DecompressionWindow(batch, maxBatchBytes, Integer.MAX_VALUE, false, first);
    }

    /// For who looks at each record once: the next one may lie in the same memory. One at a time in
    /// a thread.
    ///
    /// @param maxRecordBytes of a larger record no more is decompressed
    static DecompressionWindow scanning(RecordBatch batch, int maxRecordBytes) {
        return new DecompressionWindow(
                batch, RecordLimits.MAX_BATCH_BYTES, maxRecordBytes, true, SCAN_BUFFER.get());
    }

    /// Where they are, from index 0 on.
    ByteBuffer bytes() {
        return bytes;
    }

    /// Index after the last byte in [#bytes].
    int end() {
        return end;
    }

    /// Brings bytes into memory. [#bytes] and [#end] are others afterwards.
    ///
    /// @param from index of the first byte that is still wanted
    /// @param wantedBytes how many from there on; fewer are there only where the block ends
    /// @return where the byte that was at `from` is now
    /// @throws RecordTooLargeException if they are there, and too many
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
            // The records before lie in the old memory.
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
                        "records do not decompress as " + compression.lowerCaseName(), e);
    }

    /// Gives back the decompressor. A second call does nothing.
    @Override
    public void close() {
        isExhausted = true;
        try {
            in.close();
        } catch (IOException e) {
            throw corrupt(e); // memory does not fail
        }
    }
}
