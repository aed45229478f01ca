// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/// Batches out of a message that nobody else reads any more, without a copy: as the buffer that a
/// leader stamps offset and epoch into, or whose array goes on to the next node as it is.
public final class WritableBytes {

    private WritableBytes() {}

    /// The bytes, writable, big-endian, from index 0 to the limit. The message must not be used
    /// afterwards.
    public static ByteBuffer of(ByteString bytes) {
        var output = new CapturingOutput(bytes.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return output.buffer();
    }

    private static final class CapturingOutput extends ByteOutput {

        private final int size;
        private ByteBuffer buffer = ByteBuffer.allocate(0);

        CapturingOutput(int size) {
            this.size = size;
        }

        ByteBuffer buffer() {
            // Arrays in pieces were gathered; a single one was taken as it is.
            return buffer.position() == 0 ? buffer : buffer.flip();
        }

        @Override
        public void write(byte value) {
            append(ByteBuffer.wrap(new byte[] {value}));
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            append(ByteBuffer.wrap(value, offset, length));
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            if (length == size) {
                buffer = ByteBuffer.wrap(value, offset, length).slice();
            } else {
                append(ByteBuffer.wrap(value, offset, length));
            }
        }

        @Override
        public void write(ByteBuffer value) {
            append(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            append(value);
        }

        private void append(ByteBuffer piece) {
            if (buffer.capacity() != size) {
                buffer = ByteBuffer.allocate(size);
            }
            buffer.put(piece);
        }
    }
}
