// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.MetadataDirectory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;

/// Makes it safe for a voter to crash while Apache Ratis, the Raft library, installs a snapshot
/// from the leader.
///
/// Ratis keeps its snapshots in `sm/`, and receives a new one in a directory under `tmp/`. It
/// renames `sm/` to `sm.tmp<time>/`, renames the new directory to `sm/`, and then deletes the old
/// snapshots and the log. This class adds the steps that Ratis omits: flushing the new snapshot and
/// the renames, recovering from a crash between the renames, and deleting partly received
/// snapshots.
///
/// All methods block on disk I/O. Unless stated otherwise, they throw [QuorumException.Io] if the
/// I/O fails.
final class SnapshotInstallation {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotInstallation.class);

    private SnapshotInstallation() {}

    /// Deletes the files of all transfers that have not been installed, and only logs a failure.
    ///
    /// Ratis must be stopped, or the caller must hold the monitor of its division. Ratis could
    /// otherwise replace its snapshots with a directory that has just been emptied. A transfer that
    /// is still running fails at its next chunk, and the leader starts it again.
    static void deleteTransfers(MetadataDirectory directory) {
        var received = group(directory).resolve("tmp");
        if (!Files.isDirectory(received)) {
            return;
        }
        try (var transfers = Files.newDirectoryStream(received, "snapshot-*")) {
            transfers.forEach(MetadataDirectory::deleteTree);
        } catch (IOException | DirectoryIteratorException | QuorumException e) {
            LOG.warn("Failed to delete the abandoned snapshot transfers in {}", received, e);
        }
    }

    /// Makes the received files and their names durable. Must precede the renames.
    static void flushReceivedFiles(MetadataDirectory directory) {
        var received = group(directory).resolve("tmp");
        try (var paths = Files.walk(received)) {
            paths.forEach(SnapshotInstallation::flush);
        } catch (IOException e) {
            throw new QuorumException.Io(received, "list", e);
        }
    }

    private static void flush(Path path) {
        if (Files.isDirectory(path)) {
            AtomicFile.syncDirectory(path);
            return;
        }
        try (var channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            channel.force(true);
        } catch (IOException e) {
            throw new QuorumException.Io(path, "flush", e);
        }
    }

    /// Makes the renames durable. Ratis has no hook between them and its deletions, so until this
    /// call the voter relies on the file system to persist directory changes in their order.
    static void flushRenames(MetadataDirectory directory) {
        AtomicFile.syncDirectory(group(directory));
    }

    /// Restores the previous snapshots of a stopped voter that crashed between the two renames. Its
    /// log still continues them. Does nothing in any other case.
    static void undoIfInterrupted(MetadataDirectory directory) {
        var snapshots = group(directory).resolve("sm");
        if (Files.exists(snapshots)) {
            return;
        }
        try (var paths = Files.list(group(directory))) {
            var previous =
                    paths.filter(path -> String.valueOf(path.getFileName()).startsWith("sm.tmp"))
                            .max(Comparator.naturalOrder());
            if (previous.isPresent()) {
                Files.move(previous.get(), snapshots, StandardCopyOption.ATOMIC_MOVE);
                flushRenames(directory);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(snapshots, "restore", e);
        }
    }

    private static Path group(MetadataDirectory directory) {
        return RaftGroupDirectory.groupPath(directory.path(), directory.identity());
    }
}
