// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import dev.weir.broker.cluster.lifecycle.DuplicateNodeMarker;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.metadata.quorum.peer.EmptyLogElectionGuard;
import dev.weir.replica.storage.DataDirectory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Moves a stopped node's replicas aside, so that the node replicates them again from the other
/// nodes when it restarts. Used by `weir discard-history` (ADR 0024).
///
/// It moves the replicas and state files of each data directory into a subdirectory and gives the
/// directory a new id, so that the cluster treats it as an empty replacement disk. Other files stay
/// where they are, and nothing is deleted.
final class ReplicaQuarantiner {

    /// The prefix of the subdirectories' names.
    static final String PREFIX = EmptyLogElectionGuard.PREFIX;

    private ReplicaQuarantiner() {}

    /// Returns the number of replicas in a data directory.
    static long count(Path directory) {
        return new RealDisk()
                .list(directory).stream()
                        .filter(entry -> TopicIdPartition.ofDirectoryName(name(entry)).isPresent())
                        .count();
    }

    /// Moves the contents. Durable on return. If a crash interrupts it, the node will not start,
    /// and the operation can be retried.
    ///
    /// @param directories the data directories, the main one first
    /// @param name the name of the new subdirectories; begins with [#PREFIX]
    /// @throws dev.weir.log.error.LogException if a directory is in use or cannot be written
    static void discard(List<Path> directories, String name, UUID clusterId, int nodeId) {
        var disk = new RealDisk();
        var locks = new ArrayList<Disk.Lock>();
        try {
            directories.forEach(directory -> locks.add(disk.lock(directory)));
            directories.forEach(directory -> moveContents(disk, directory, name));
            for (var directory : directories.reversed()) {
                new LogDirectoryIdentity(clusterId, nodeId, UUID.randomUUID())
                        .writeTo(disk, directory);
            }
        } finally {
            locks.forEach(Disk.Lock::close);
        }
    }

    private static void moveContents(Disk disk, Path directory, String name) {
        var target = directory.resolve(name);
        disk.createDirectories(target);
        var identity = directory.resolve(LogDirectoryIdentity.FILE);
        if (disk.exists(identity)) {
            disk.rename(identity, target.resolve(LogDirectoryIdentity.FILE));
            disk.syncDirectory(directory);
        }
        for (var entry : disk.list(directory)) {
            if (DataDirectory.isOwnEntry(name(entry))
                    || name(entry).equals(DuplicateNodeMarker.FILE)) {
                disk.rename(entry, target.resolve(name(entry)));
            }
        }
        disk.syncDirectory(target);
        disk.syncDirectory(directory);
    }

    private static String name(Path entry) {
        return String.valueOf(entry.getFileName());
    }
}
