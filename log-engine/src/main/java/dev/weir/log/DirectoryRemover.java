// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/// Removes partition directories in two steps. The caller renames a directory to a [#deletedPath],
/// which is atomic, and its files are then deleted. After a crash, the next start finds the
/// directory by its suffix. Thread-safe.
final class DirectoryRemover {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryRemover.class);

    private final Disk disk;
    private final Path path;
    private final Executor background;
    private final LongSupplier nonces;

    /// @param path the data directory
    DirectoryRemover(Disk disk, Path path, Executor background, LongSupplier nonces) {
        this.disk = disk;
        this.path = path;
        this.background = background;
        this.nonces = nonces;
    }

    /// Returns a new name for a directory that must not outlast the next start.
    Path deletedPath(TopicIdPartition partition) {
        return path.resolve(
                "%s.%016x%s"
                        .formatted(
                                partition.directoryName(),
                                nonces.getAsLong(),
                                SegmentFileNames.DELETED));
    }

    /// Starts to remove the directories that an earlier run has left.
    void removeLeftovers() {
        for (var entry : disk.list(path)) {
            if (entry.toString().endsWith(SegmentFileNames.DELETED) && disk.isDirectory(entry)) {
                removeInBackground(entry);
            }
        }
    }

    void removeInBackground(Path deleted) {
        try {
            background.execute(() -> remove(deleted));
        } catch (RejectedExecutionException _) {
            // The executor is shutting down, and the next start removes the directory.
        }
    }

    /// Blocks on disk I/O. A failure is only logged.
    void remove(Path deleted) {
        try {
            disk.list(deleted).forEach(disk::delete);
            disk.delete(deleted);
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("directory", deleted)
                    .setCause(e)
                    .log(
                            "Failed to remove the files of a deleted partition; will retry at the"
                                    + " next start");
        }
    }
}
