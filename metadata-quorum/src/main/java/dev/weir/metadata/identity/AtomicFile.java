// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import dev.weir.file.DurableFiles;
import dev.weir.metadata.QuorumException;

import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;

/// Provides the operations of [DurableFiles] for the files of the metadata directory, and reports a
/// failure as a [QuorumException.Io].
public final class AtomicFile {

    private AtomicFile() {}

    /// Replaces `file` with `content` atomically. The change is durable on return.
    ///
    /// @param attributes the attributes with which the new file is created, such as its permissions
    /// @throws QuorumException.Io if a step fails; the file keeps its old contents unless only the
    ///   final fsync failed
    public static void write(Path file, byte[] content, FileAttribute<?>... attributes) {
        try {
            DurableFiles.replace(file, content, attributes);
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
        try {
            DurableFiles.syncDirectory(directory);
        } catch (IOException e) {
            throw new QuorumException.Io(directory, "sync", e);
        }
    }
}
