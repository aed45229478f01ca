// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// An append-only memory-mapped file for the baseline server. As in a log, every write goes to a
/// new page that the kernel must first allocate, zero and attach to the file.
///
/// The caller deletes the file. Not thread-safe.
final class GrowingMappedFile implements AutoCloseable {

    private static final long WINDOW_BYTES = BaselineServer.RING_BYTES;

    private final FileChannel file;
    private Arena arena = Arena.ofConfined();
    private MemorySegment window = MemorySegment.NULL;
    private long windowPosition;
    private long endPosition;

    /// Creates the file, which must not exist.
    GrowingMappedFile(Path path) throws IOException {
        file =
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
    }

    /// Returns the next unwritten region of the file.
    ///
    /// @param length at most [BaselineServer#RING_BYTES]
    /// @return a buffer that is valid until the next call
    ByteBuffer next(int length) throws IOException {
        if (endPosition + length > windowPosition + window.byteSize()) {
            arena.close();
            arena = Arena.ofConfined();
            windowPosition = endPosition;
            window = file.map(FileChannel.MapMode.READ_WRITE, windowPosition, WINDOW_BYTES, arena);
        }
        endPosition += length;
        return window.asSlice(endPosition - length - windowPosition, length).asByteBuffer();
    }

    @Override
    public void close() throws IOException {
        arena.close();
        file.close();
    }
}
