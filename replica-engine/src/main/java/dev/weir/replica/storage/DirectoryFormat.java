// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.diskspace.Ballast;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.journal.LostJournalMarker;
import dev.weir.log.journal.TornJournalMarker;

import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/// Formats a data directory, and tells from its entries whom it belongs to. The directory need not
/// be open.
final class DirectoryFormat {

    /// Entries that do not prevent formatting: those that file systems create in their root, the
    /// ballast, and leftovers of an interrupted format.
    private static final Set<String> IGNORED_ENTRIES =
            Set.of(
                    "lost+found",
                    RealDisk.LOCK_FILE,
                    Ballast.FILE,
                    Ballast.DIRECTORY,
                    LogDirectoryIdentity.FILE + CheckpointFile.TMP_SUFFIX);

    /// The directory's own state files, as opposed to those of its partitions.
    private static final Set<String> OWN_FILES =
            Set.of(
                    LogDirectoryIdentity.FILE,
                    ShutdownStateMarker.FILE,
                    DiskFailureMarker.FILE,
                    DiskFailureMarker.UNVERIFIED_FILE,
                    TornJournalMarker.FILE,
                    LostJournalMarker.FILE,
                    OffsetCheckpoint.HIGH_WATERMARK_FILE,
                    OffsetCheckpoint.RECOVERY_POINT_FILE,
                    JournalFile.NAME,
                    JournalFile.CHECKPOINT_NAME,
                    ExtraDirectoriesFile.FILE,
                    MetadataOriginMarker.FILE,
                    ClockCheckpointer.FILE);

    private DirectoryFormat() {}

    /// See [DataDirectory#format(Path, Path, LogDirectoryIdentity)].
    static void format(Disk disk, Path path, Path metadata, LogDirectoryIdentity identity) {
        disk.createDirectories(path);
        // The first check keeps the lock file out of a directory that is refused. The second one
        // detects a process that has formatted the directory in between.
        requireEmpty(disk, path, metadata);
        try (var _ = disk.lock(path)) {
            requireEmpty(disk, path, metadata);
            identity.writeTo(disk, path);
        }
    }

    private static void requireEmpty(Disk disk, Path path, Path metadata) {
        if (!(LogDirectoryIdentity.read(disk, path)
                instanceof LogDirectoryIdentity.ReadOutcome.Missing)) {
            throw new StorageException.AlreadyFormatted(path);
        }
        var metadataPath = metadata.toAbsolutePath().normalize();
        for (var entry : disk.list(path)) {
            var name = String.valueOf(entry.getFileName());
            if (!IGNORED_ENTRIES.contains(name)
                    && !metadataPath.startsWith(entry.toAbsolutePath().normalize())) {
                throw new StorageException.NotEmpty(path, name);
            }
        }
    }

    /// See [DataDirectory#isOwnEntry].
    static boolean isOwnEntry(String name) {
        int dot = name.indexOf('.');
        return TopicIdPartition.ofDirectoryName(dot < 0 ? name : name.substring(0, dot)).isPresent()
                || OWN_FILES.stream()
                        .anyMatch(
                                file ->
                                        name.equals(file)
                                                || name.equals(file + CheckpointFile.TMP_SUFFIX));
    }

    /// See [DataDirectory#identityOf].
    static Optional<LogDirectoryIdentity> identityOf(Path path) {
        return switch (LogDirectoryIdentity.read(new RealDisk(), path)) {
            case LogDirectoryIdentity.ReadOutcome.Present(var identity) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Foreign(var identity, _) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Missing _ -> Optional.empty();
            case LogDirectoryIdentity.ReadOutcome.Corrupt(var reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
        };
    }

    /// @throws StorageException if the directory is not formatted or belongs to another node
    static void checkIdentity(DataDirectoryConfig config, Disk disk) {
        var path = config.path();
        switch (LogDirectoryIdentity.read(disk, path, config.clusterId(), config.nodeId())) {
            case LogDirectoryIdentity.ReadOutcome.Present _ -> {
                // The directory belongs to this node.
            }
            case LogDirectoryIdentity.ReadOutcome.Missing _ ->
                    throw new StorageException.NotFormatted(path);
            case LogDirectoryIdentity.ReadOutcome.Corrupt(String reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
            case LogDirectoryIdentity.ReadOutcome.Foreign(_, String reason) ->
                    throw new StorageException.ForeignDirectory(reason);
        }
    }
}
