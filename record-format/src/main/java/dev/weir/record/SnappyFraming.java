// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.xerial.snappy.Snappy;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Snappy blocks in the stream framing of snappy-java, which is what Kafka's Java client writes:
/// the 16 bytes `82 'SNAPPY' 00`, version 1, compatible version 1; then chunks, each a 4-byte
/// big-endian length and a snappy block.
///
/// Taken apart here and not by the library's stream, because that one allocates whatever size a
/// block claims to have.
final class SnappyFraming {

    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int HEADER_BYTES = MAGIC.length + 2 * Integer.BYTES;
    private static final int VERSION = 1;
    private static final int CHUNK_BYTES = 32 * 1024;

    /// What snappy's format allows: three bytes stand for 64 at most.
    private static final int MAX_RATIO = 22;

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
            throw new UncheckedIOException(e); // memory does not fail
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /// Decompresses a block.
    ///
    /// @param block between position and limit; framed, or one bare snappy block as some clients
    ///   send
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

    private static final class ChunkInputStream extends InputStream {

        private final byte[] in;
        private final int end;
        private final boolean isFramed;
        private int next;

        /// What the reader had no room for.
        private ByteBuffer pending = ByteBuffer.allocate(0);

        ChunkInputStream(byte[] in, int from, int end) {
            this.in = in;
            this.end = end;
            this.isFramed = isFramed(in, from, end);
            this.next = isFramed ? from + HEADER_BYTES : from;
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
                        "snappy chunk of " + chunk + " bytes with " + rest + " left");
            }
            next += Integer.BYTES;
            return chunk;
        }

        private int uncompressedBytes(int from, int chunk) throws IOException {
            long claimed = Snappy.uncompressedLength(in, from, chunk);
            if (claimed < 0 || claimed > (long) chunk * MAX_RATIO) {
                throw new CorruptBatchException(
                        "snappy block of " + chunk + " bytes claims to be " + claimed);
            }
            return (int) claimed;
        }

        private int uncompress(int from, int chunk, byte[] to, int at, int claimed)
                throws IOException {
            int actual = Snappy.uncompress(in, from, chunk, to, at);
            if (actual != claimed) {
                throw new CorruptBatchException(
                        "snappy block of " + actual + " bytes claims " + claimed);
            }
            return actual;
        }
    }
}
