// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import dev.weir.metadata.QuorumException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Makes a file durable even if an earlier `fsync` of it has failed, by overwriting the file with
/// its own contents and flushing it.
///
/// Repeating the `fsync` is not enough. After the failure, the kernel marks the unwritten pages as
/// clean, so the next `fsync` would skip them. Overwriting the pages makes them dirty again.
public final class FileRewriter {

    private static final int BUFFER_BYTES = 128 << 10;

    private FileRewriter() {}

    /// Overwrites a file with its own bytes and flushes it. A crash meanwhile changes no durable
    /// byte. No other thread may write to the file.
    ///
    /// @throws QuorumException.Io if a step fails; the call can then be repeated
    public static void rewrite(Path file) {
        try (var channel =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            var buffer = ByteBuffer.allocate(BUFFER_BYTES);
            while (channel.read(buffer.clear(), channel.position()) > 0) {
                buffer.flip();
                while (buffer.hasRemaining()) {
                    channel.write(buffer);
                }
            }
            channel.force(false);
        } catch (IOException e) {
            throw new QuorumException.Io(file, "flush", e);
        }
    }
}
