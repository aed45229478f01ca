// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/// Exposes the bytes of a protobuf `ByteString` as a writable buffer, without a copy where
/// possible. A leader can then write offsets and the leader epoch into a received batch in place,
/// or the node can forward its array unchanged.
public final class WritableBytes {

    private WritableBytes() {}

    /// Returns the bytes as a writable big-endian buffer, from index 0 to its limit. The message
    /// that holds `bytes` must not be used afterwards.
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
            // Flip only if pieces were copied together; a single array was wrapped directly.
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
