// SPDX-License-Identifier: Apache-2.0
package dev.weir.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/// File operations whose result is durable on return. They block until the disk has confirmed it.
public final class DurableFiles {

    private DurableFiles() {}

    /// Replaces `file` with `content` by writing and fsyncing a temporary file, renaming it, and
    /// fsyncing the directory. After a crash, the file has either its old or its new contents.
    /// Calls for the same file must not overlap.
    ///
    /// @param attributes the attributes with which the new file is created, such as its permissions
    /// @throws IOException if a step fails; the file keeps its old contents unless only the final
    ///   fsync failed
    public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
            throws IOException {
        var temporary = file.resolveSibling(file.getFileName() + ".tmp");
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
    }

    /// Fsyncs the parent directory of `file`, which makes its directory entry durable.
    public static void syncParent(Path file) throws IOException {
        var parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /// Fsyncs a directory, which makes creations, renames and deletions in it durable. Does nothing
    /// on Windows, where Java cannot open a directory.
    public static void syncDirectory(Path directory) throws IOException {
        if (!PrivateDirectories.isPosix(directory)) {
            return;
        }
        try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
