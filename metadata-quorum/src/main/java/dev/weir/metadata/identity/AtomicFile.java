// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import dev.weir.metadata.QuorumException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/// Replaces files atomically: after a crash, a file has either its old or its new contents.
public final class AtomicFile {

    private AtomicFile() {}

    /// Replaces `file` with `content` by writing and fsyncing a temporary file, renaming it, and
    /// fsyncing the directory. The change is durable on return.
    ///
    /// @param attributes the attributes with which the new file is created, such as its permissions
    /// @throws QuorumException.Io if a step fails; the file keeps its old contents unless only the
    ///   final fsync failed
    public static void write(Path file, byte[] content, FileAttribute<?>... attributes) {
        var temporary = file.resolveSibling(file.getFileName() + ".tmp");
        try {
            try (var channel =
                    FileChannel.open(
                            temporary,
                            Set.of(
                                    StandardOpenOption.CREATE,
                                    StandardOpenOption.TRUNCATE_EXISTING,
                                    StandardOpenOption.WRITE),
                            attributes)) {
                var buffer = ByteBuffer.wrap(content);
                while (buffer.hasRemaining()) {
                    channel.write(buffer);
                }
                channel.force(true);
            }
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            syncParent(file);
        } catch (IOException e) {
            throw new QuorumException.Io(file, "write", e);
        }
    }

    /// Fsyncs the parent directory of `file`, which makes its directory entry durable.
    public static void syncParent(Path file) {
        var parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /// Fsyncs a directory, which makes creations, renames and deletions in it durable. Does nothing
    /// on Windows, where Java cannot open a directory.
    public static void syncDirectory(Path directory) {
        if (!PrivateDirectories.isPosix(directory)) {
            return;
        }
        try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            throw new QuorumException.Io(directory, "sync", e);
        }
    }
}
