// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;
import org.xerial.snappy.SnappyOutputStream;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Compresses and decompresses Snappy data in the stream framing of snappy-java, which Kafka's Java
/// client uses.
///
/// A stream starts with a 16-byte header: `82 'SNAPPY' 00`, version 1 and compatible version 1.
/// Each following chunk is a 4-byte big-endian length and a Snappy block. The library's own input
/// stream is not used, because it allocates whatever size a block declares.
final class SnappyFraming {

    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;
    private static final int VERSION = 1;
    private static final int CHUNK_BYTES = 32 * 1024;

    /// An upper bound on the compression ratio: in Snappy's format, 3 bytes expand to at most 64.
    private static final int MAX_RATIO = 22;

    static {
        // The other codecs report a missing native library as a LinkageError, which callers handle.
        try {
            Snappy.maxCompressedLength(0);
        } catch (SnappyError e) {
            throw new LinkageError("cannot load the native library of snappy-java", e);
        }
    }

    private SnappyFraming() {}

    static byte[] compress(byte[] block, int from, int length) {
        int chunks = (length + CHUNK_BYTES - 1) / CHUNK_BYTES;
        var out =
                ByteBuffer.allocate(
                        HEADER_BYTES
                                + chunks
                                        * (Integer.BYTES
                                                + Snappy.maxCompressedLength(
                                                        Math.min(length, CHUNK_BYTES))));
        out.put(MAGIC).putInt(VERSION).putInt(VERSION);
        try {
            for (int done = 0; done < length; done += CHUNK_BYTES) {
                int lengthPosition = out.position();
                int chunk = Math.min(CHUNK_BYTES, length - done);
                int size =
                        Snappy.compress(
                                block,
                                from + done,
                                chunk,
                                out.array(),
                                lengthPosition + Integer.BYTES);
                out.putInt(lengthPosition, size).position(lengthPosition + Integer.BYTES + size);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // In-memory compression does not fail.
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /// Opens a stream that writes framed data to `out`.
    static OutputStream compressing(OutputStream out) {
        return new SnappyOutputStream(out, CHUNK_BYTES);
    }

    /// Opens a stream that decompresses `block`, from its position to its limit. Accepts framed
    /// data, or a single unframed Snappy block, which some clients send.
    static InputStream decompressing(ByteBuffer block) {
        if (block.hasArray()) {
            int from = block.arrayOffset() + block.position();
            return new ChunkInputStream(block.array(), from, from + block.remaining());
        }
        var in = new byte[block.remaining()];
        block.get(block.position(), in);
        return new ChunkInputStream(in, 0, in.length);
    }

    private static boolean isFramed(byte[] in, int from, int end) {
        return end - from >= HEADER_BYTES
                && Arrays.equals(in, from, from + MAGIC.length, MAGIC, 0, MAGIC.length);
    }

    private static final class ChunkInputStream extends InputStream
            implements Codecs.BufferingDecompressor {

        private final byte[] in;
        private final int end;
        private final boolean isFramed;
        private int next;

        /// Decompressed bytes that did not fit into the caller's array.
        private ByteBuffer pending = ByteBuffer.allocate(0);

        ChunkInputStream(byte[] in, int from, int end) {
            this.in = in;
            this.end = end;
            this.isFramed = isFramed(in, from, end);
            this.next = isFramed ? from + HEADER_BYTES : from;
        }

        @Override
        public long bufferBytes() {
            return pending.capacity();
        }

        @Override
        public int read() throws IOException {
            var one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] to, int at, int length) throws IOException {
            while (!pending.hasRemaining()) {
                if (next == end) {
                    return -1;
                }
                int chunk = isFramed ? chunkBytes() : end - next;
                int from = next;
                next += chunk;
                int claimed = uncompressedBytes(from, chunk);
                if (claimed > 0 && claimed <= length) {
                    return uncompress(from, chunk, to, at, claimed);
                }
                var memory = new byte[claimed];
                pending = ByteBuffer.wrap(memory, 0, uncompress(from, chunk, memory, 0, claimed));
            }
            int read = Math.min(length, pending.remaining());
            pending.get(to, at, read);
            return read;
        }

        private int chunkBytes() {
            int rest = end - next;
            int chunk = rest < Integer.BYTES ? -1 : ByteBuffer.wrap(in).getInt(next);
            if (chunk < 0 || chunk > rest - Integer.BYTES) {
                throw new CorruptBatchException(
                        "invalid snappy chunk length " + chunk + " with " + rest + " bytes left");
            }
            next += Integer.BYTES;
            return chunk;
        }

        private int uncompressedBytes(int from, int chunk) throws IOException {
            long claimed = Snappy.uncompressedLength(in, from, chunk);
            if (claimed < 0 || claimed > (long) chunk * MAX_RATIO) {
                throw new CorruptBatchException(
                        "snappy block of "
                                + chunk
                                + " bytes declares an impossible uncompressed size of "
                                + claimed
                                + " bytes");
            }
            return (int) claimed;
        }

        private int uncompress(int from, int chunk, byte[] to, int at, int claimed)
                throws IOException {
            int actual = Snappy.uncompress(in, from, chunk, to, at);
            if (actual != claimed) {
                throw new CorruptBatchException(
                        "snappy block decompressed to "
                                + actual
                                + " bytes, but declares "
                                + claimed);
            }
            return actual;
        }
    }
}
