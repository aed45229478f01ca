// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/// Reads the remaining bytes of several buffers without changing their positions.
final class BufferStream extends InputStream {

    /// The size of one read or write. The JDK copies each through a native buffer of that size.
    private static final int TRANSFER_BYTES = 64 << 10;

    private final Iterator<ByteBuffer> buffers;
    private ByteBuffer current = ByteBuffer.allocate(0);

    BufferStream(List<ByteBuffer> buffers) {
        this.buffers = buffers.iterator();
    }

    static long sizeBytes(List<ByteBuffer> buffers) {
        return buffers.stream().mapToLong(ByteBuffer::remaining).sum();
    }

    /// Fills the targets without changing their positions.
    ///
    /// @throws EOFException if the stream ends first
    static void fill(InputStream in, List<ByteBuffer> targets) throws IOException {
        var transfer = new byte[(int) Math.min(TRANSFER_BYTES, sizeBytes(targets))];
        for (var target : targets) {
            for (var rest = target.duplicate(); rest.hasRemaining(); ) {
                var read = in.read(transfer, 0, Math.min(transfer.length, rest.remaining()));
                if (read < 0) {
                    throw new EOFException("the content ended before its announced length");
                }
                rest.put(transfer, 0, read);
            }
        }
    }

    @Override
    public int read() {
        return advance() ? Byte.toUnsignedInt(current.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        if (length > 0 && !advance()) {
            return -1;
        }
        var count = Math.min(length, current.remaining());
        current.get(target, offset, count);
        return count;
    }

    private boolean advance() {
        while (!current.hasRemaining() && buffers.hasNext()) {
            current = buffers.next().duplicate();
        }
        return current.hasRemaining();
    }
}
