// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import com.google.errorprone.annotations.concurrent.GuardedBy;

import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Compresses and decompresses the records of a batch with gzip, Snappy, LZ4 or Zstandard.
///
/// Decompression never allocates memory based on a size declared in the input, except for the
/// windows of the codec libraries, which their formats bound (zstd 128 MiB, LZ4 4 MiB, deflate 32
/// KiB).
final class Codecs {

    private static final int MAX_POOLED = 4;
    private static final int LZ4_DEFAULT_LEVEL = 9;

    /// The binary logarithm of the window of zstd's default level, 2 MiB.
    private static final int ZSTD_MAX_LOG = 21;

    /// Idle zstd decompressors. They are pooled because creating one takes longer than
    /// decompressing a small batch.
    @GuardedBy("itself")
    private static final ArrayDeque<ZstdInputStream> ZSTD_POOL = new ArrayDeque<>(MAX_POOLED);

    private Codecs() {}

    /// Returns the compressed form of `length` bytes of `block`, starting at index `from`.
    static byte[] compress(Compression compression, byte[] block, int from, int length) {
        return switch (compression) {
            case NONE -> Arrays.copyOfRange(block, from, from + length);
            case GZIP -> stream(block, from, length, GZIPOutputStream::new);
            case SNAPPY -> SnappyFraming.compress(block, from, length);
            // Like Kafka, use independent 64 KiB blocks without checksums. The batch CRC already
            // covers the data.
            case LZ4 ->
                    stream(
                            block,
                            from,
                            length,
                            out ->
                                    new LZ4FrameOutputStream(
                                            out,
                                            LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                                            LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE));
            case ZSTD -> zstd(block, from, length);
        };
    }

    /// Opens a stream that compresses into `out`, with memory that does not depend on the length of
    /// its input. The caller must close it.
    ///
    /// @param level as in Kafka's `compression.CODEC.level`; ignored by a codec without levels
    static OutputStream compressing(Compression compression, int level, OutputStream out)
            throws IOException {
        return switch (compression) {
            case NONE -> out;
            case GZIP -> new LeveledGzipOutputStream(out, level);
            case SNAPPY -> SnappyFraming.compressing(out);
            case LZ4 -> lz4(level, out);
            case ZSTD -> zstd(level, out);
        };
    }

    private static final class LeveledGzipOutputStream extends GZIPOutputStream {
        LeveledGzipOutputStream(OutputStream out, int level) throws IOException {
            super(out, 8 * 1024);
            def.setLevel(level);
        }
    }

    /// As in Kafka, the default level selects the fast compressor, and any other the thorough one.
    private static OutputStream lz4(int level, OutputStream out) throws IOException {
        var factory = LZ4Factory.fastestInstance();
        return new LZ4FrameOutputStream(
                out,
                LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                -1,
                level == LZ4_DEFAULT_LEVEL
                        ? factory.fastCompressor()
                        : factory.highCompressor(level),
                XXHashFactory.fastestInstance().hash32(),
                LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE);
    }

    /// The higher levels would use up to 700 MB for a stream of unknown length, and make each
    /// consumer allocate a window of up to 128 MiB.
    private static OutputStream zstd(int level, OutputStream out) throws IOException {
        var stream = new ZstdOutputStreamNoFinalizer(out, level);
        return level <= Zstd.defaultCompressionLevel()
                ? stream
                : stream.setWindowLog(ZSTD_MAX_LOG)
                        .setHashLog(ZSTD_MAX_LOG - 2)
                        .setChainLog(ZSTD_MAX_LOG - 1);
    }

    /// Opens a stream that decompresses a block of records. The caller must close it. If the block
    /// is not valid for the codec, reads can throw any exception.
    ///
    /// @param block the compressed bytes, from its position to its limit
    static InputStream decompressing(Compression compression, ByteBuffer block) throws IOException {
        return switch (compression) {
            case NONE -> input(block);
            case GZIP -> new GzipMembersInputStream(input(block));
            case SNAPPY -> SnappyFraming.decompressing(block);
            case LZ4 -> new Lz4InputStream(new Lz4Source(input(block)));
            case ZSTD -> new PooledZstdInputStream(input(block));
        };
    }

    /// A decompressor whose memory depends on its input.
    interface BufferingDecompressor {

        /// Returns the approximate size of its buffers, in bytes.
        long bufferBytes();
    }

    /// Has two buffers, which can grow to the block size that a frame declares: at most 4 MiB.
    private static final class Lz4InputStream extends LZ4FrameInputStream
            implements BufferingDecompressor {

        private final Lz4Source source;

        Lz4InputStream(Lz4Source source) throws IOException {
            super(source);
            this.source = source;
        }

        @Override
        public long bufferBytes() {
            return 2L * source.blockBytes;
        }
    }

    /// Records the largest block size of the frames, which the LZ4 library does not expose. The
    /// library reads three single bytes per frame: the flags, the block descriptor and a checksum.
    private static final class Lz4Source extends FilterInputStream {

        private int singleReads;
        private int blockBytes;

        Lz4Source(InputStream block) {
            super(block);
        }

        @Override
        public int read() throws IOException {
            int value = super.read();
            if (singleReads++ % 3 == 1) {
                int sizeCode = (value >> 4) & 7;
                blockBytes = Math.max(blockBytes, 256 << (2 * sizeCode));
            }
            return value;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return in.read(target, offset, length);
        }
    }

    /// Decompresses one zstd block with a pooled decompressor, which is returned to the pool on
    /// close.
    private static final class PooledZstdInputStream extends InputStream {

        private @Nullable ZstdInputStream stream;

        PooledZstdInputStream(InputStream block) throws IOException {
            ZstdInputStream pooled;
            synchronized (ZSTD_POOL) {
                pooled = ZSTD_POOL.poll();
            }
            if (pooled == null) {
                // Use the variant with a finalizer, because callers that stop reading early do not
                // always close the stream.
                pooled = new ZstdInputStream(block);
            } else {
                pooled.resetSession(block);
            }
            stream = pooled;
        }

        @Override
        public int read() throws IOException {
            return open().read();
        }

        @Override
        public int read(byte[] to, int at, int length) throws IOException {
            return open().read(to, at, length);
        }

        private ZstdInputStream open() throws IOException {
            if (stream == null) {
                throw new IOException("the zstd stream is closed");
            }
            return stream;
        }

        @Override
        public void close() throws IOException {
            var used = stream;
            stream = null;
            if (used == null) {
                return;
            }
            // Drop the reference to the batch.
            used.resetSession(nullInputStream());
            synchronized (ZSTD_POOL) {
                if (ZSTD_POOL.size() < MAX_POOLED) {
                    ZSTD_POOL.push(used);
                    return;
                }
            }
            used.close();
        }
    }

    /// Reads any number of concatenated gzip members with a constant depth of the stack. The
    /// superclass calls [#read(byte[], int, int)] again at the end of each member.
    private static final class GzipMembersInputStream extends GZIPInputStream {
        private boolean isReading;

        GzipMembersInputStream(InputStream block) throws IOException {
            super(block);
        }

        @Override
        public int read(byte[] to, int at, int length) throws IOException {
            if (isReading) {
                return 0;
            }
            isReading = true;
            try {
                int read;
                do {
                    read = super.read(to, at, length);
                } while (read == 0 && length > 0);
                return read;
            } finally {
                isReading = false;
            }
        }
    }

    private static byte[] zstd(byte[] block, int from, int length) {
        var to = new byte[(int) Zstd.compressBound(length)];
        long size =
                Zstd.compressByteArray(
                        to, 0, to.length, block, from, length, Zstd.defaultCompressionLevel());
        if (Zstd.isError(size)) {
            throw new IllegalStateException("zstd compression failed: " + Zstd.getErrorName(size));
        }
        return Arrays.copyOf(to, (int) size);
    }

    private static byte[] stream(byte[] block, int from, int length, Encoder encoder) {
        var bytes = new ByteArrayOutputStream(Math.max(256, length / 2));
        try (var out = encoder.wrap(bytes)) {
            out.write(block, from, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // In-memory streams do not fail.
        }
        return bytes.toByteArray();
    }

    private static InputStream input(ByteBuffer block) {
        if (block.hasArray()) {
            return new ByteArrayInputStream(
                    block.array(), block.arrayOffset() + block.position(), block.remaining());
        }
        var copy = new byte[block.remaining()];
        block.get(block.position(), copy);
        return new ByteArrayInputStream(copy);
    }

    /// Opens a compressing stream.
    private interface Encoder {
        OutputStream wrap(OutputStream out) throws IOException;
    }
}
