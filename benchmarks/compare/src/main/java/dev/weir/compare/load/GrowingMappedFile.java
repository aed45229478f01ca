// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A mapped file that only grows, as a log does: each byte goes to a page that the kernel has to
/// find, clear and bind to the file first. Whoever names the file deletes it.
///
/// **Threading:** one thread.
final class GrowingMappedFile implements AutoCloseable {

    private static final long WINDOW_BYTES = BaselineServer.RING_BYTES;

    private final FileChannel file;
    private Arena arena = Arena.ofConfined();
    private MemorySegment window = MemorySegment.NULL;
    private long windowPosition;
    private long endPosition;

    /// @param path of the file, which does not exist
    GrowingMappedFile(Path path) throws IOException {
        file =
                FileChannel.open(
                        path,
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
    }

    /// Memory that nothing was written to.
    ///
    /// @param length at most [BaselineServer#RING_BYTES]
    /// @return valid until the next call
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
