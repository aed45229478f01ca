// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/// Converts a Protocol Buffers `ByteString` to an array-backed `ByteBuffer`, without copying if the
/// bytes are contiguous. A read-only buffer would hide the array and force the CRC check and
/// decompression to copy.
final class ByteStrings {

    private ByteStrings() {}

    static ByteBuffer unwrap(ByteString bytes) {
        var output = new SingleChunkOutput(bytes.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, output);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // Cannot happen for in-memory output.
        }
        return output.buffer == null ? ByteBuffer.wrap(bytes.toByteArray()) : output.buffer;
    }

    /// Captures the written bytes if they all arrive in a single call.
    private static final class SingleChunkOutput extends ByteOutput {

        private final int size;
        private @Nullable ByteBuffer buffer;

        SingleChunkOutput(int size) {
            this.size = size;
        }

        @Override
        public void write(byte value) {
            // A single byte is never a whole batch.
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            writeLazy(value, offset, length);
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            if (length == size) {
                buffer = ByteBuffer.wrap(value, offset, length).slice();
            }
        }

        @Override
        public void write(ByteBuffer value) {
            writeLazy(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            if (value.remaining() == size && value.hasArray()) {
                buffer = value.slice();
            }
        }
    }
}
