// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.identity;

import dev.weir.diskspace.Ballast;
import dev.weir.file.PrivateDirectories;
import dev.weir.metadata.QuorumException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/// An open metadata directory, verified to belong to this node and locked against other processes
/// until [#close].
///
/// ```
/// meta.properties   cluster id, node id and directory id
/// .lock             locked while a process has the directory open
/// raft/<clusterId>/ the Raft log, vote and snapshots
/// history/          past metadata batches and images
/// ballast           reserved bytes, released when the disk is full
/// ballast.d/        reserved inodes
/// ```
///
/// Thread-safe. Immutable except for the lock and the ballast.
public final class MetadataDirectory implements AutoCloseable {

    /// The name of the file that holds the identity.
    public static final String IDENTITY_FILE = MetaProperties.FILE_NAME;

    private static final String LOCK_NAME = ".lock";
    private static final String FORMAT_MARKER_NAME = IDENTITY_FILE + ".tmp";

    /// The real paths of the directories that this process has locked.
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path path;
    private final Path realPath;
    private final DirectoryIdentity identity;
    private final FileChannel lock;
    private final Ballast ballast;

    private MetadataDirectory(
            Path path, Path realPath, DirectoryIdentity identity, FileChannel lock) {
        this.path = path;
        this.realPath = realPath;
        this.identity = identity;
        this.lock = lock;
        this.ballast = new Ballast(path);
    }

    /// Formats an empty or missing directory. The result is durable on return.
    ///
    /// It can be repeated after a crash. The temporary identity file is created first and renamed
    /// last, so it marks the remains of an interrupted attempt.
    ///
    /// @param identity the identity, which is written last
    /// @param prepare creates the files that the directory needs before its first start
    /// @throws QuorumException.NotEmpty if the directory is not empty, even if it is already
    ///   formatted
    /// @throws QuorumException.DirectoryLocked if another process is formatting it
    public static void format(
            Path path, DirectoryIdentity identity, BiConsumer<Path, DirectoryIdentity> prepare) {
        try {
            PrivateDirectories.create(path);
            // The first check keeps the lock file out of a directory that is refused. The second
            // one detects a process that has formatted the directory in between.
            requireEmpty(path);
            var realPath = realPath(path);
            try (var _ = new MetadataDirectory(path, realPath, identity, lock(path, realPath))) {
                requireEmpty(path);
                deleteTree(raftPath(path));
                Files.write(path.resolve(FORMAT_MARKER_NAME), new byte[0]);
                AtomicFile.syncDirectory(path);
                prepare.accept(path, identity);
                MetaProperties.write(path, identity);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(path, "create", e);
        }
    }

    private static void requireEmpty(Path path) throws IOException {
        var marker = path.resolve(FORMAT_MARKER_NAME);

        try (var entries = Files.newDirectoryStream(path)) {
            for (var entry : entries) {
                boolean isRemainder =
                        entry.equals(marker)
                                || (entry.equals(raftPath(path)) && Files.exists(marker));
                if (!isRemainder && !entry.endsWith(LOCK_NAME) && !entry.endsWith("lost+found")) {
                    throw new QuorumException.NotEmpty(path, String.valueOf(entry.getFileName()));
                }
            }
        }
    }

    /// Deletes a subdirectory of a metadata directory with its contents, if it exists.
    public static void deleteTree(Path root) {
        if (!Files.exists(root)) {
            return;
        }
        try (var files = Files.walk(root)) {
            for (var file : files.toList().reversed()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(root, "delete", e);
        }
    }

    /// Reads a formatted directory's identity without locking it.
    ///
    /// @throws QuorumException.NotFormatted if there is no `meta.properties`
    /// @throws QuorumException.Corrupt if the file cannot be parsed
    public static DirectoryIdentity identityOf(Path path) {
        return MetaProperties.read(path);
    }

    /// Locks a formatted directory and checks that it belongs to this node.
    ///
    /// @param nodeId the configured node id
    /// @param clusterId the expected cluster id, or null to accept the directory's
    /// @throws QuorumException.NotFormatted if there is no `meta.properties`
    /// @throws QuorumException.ForeignDirectory if the directory belongs to another node or cluster
    /// @throws QuorumException.DirectoryLocked if the directory is already open, in this or another
    ///   process
    public static MetadataDirectory open(Path path, int nodeId, @Nullable UUID clusterId) {
        if (!MetaProperties.existsIn(path)) {
            throw new QuorumException.NotFormatted(path);
        }
        var realPath = realPath(path);
        var lock = lock(path, realPath);
        try {
            var identity = MetaProperties.read(path);
            if (clusterId != null && !clusterId.equals(identity.clusterId())) {
                throw new QuorumException.ForeignDirectory(
                        path, "cluster.id", clusterId + "", identity.clusterId() + "");
            }
            if (identity.nodeId() != nodeId) {
                throw new QuorumException.ForeignDirectory(
                        path, "node.id", nodeId + "", identity.nodeId() + "");
            }
            return new MetadataDirectory(path, realPath, identity, lock);
        } catch (QuorumException e) {
            release(path, realPath, lock);
            throw e;
        }
    }

    public Path path() {
        return path;
    }

    public DirectoryIdentity identity() {
        return identity;
    }

    /// Gives the directory a new identity, which applies when it is next opened. Durable on return.
    public void replaceIdentity(DirectoryIdentity newIdentity) {
        MetaProperties.write(path, newIdentity);
    }

    /// Returns the Ratis storage directory.
    public Path raftPath() {
        return raftPath(path);
    }

    /// Returns the Ratis storage directory within the metadata directory `path`.
    public static Path raftPath(Path path) {
        return path.resolve("raft");
    }

    /// Returns the directory of the metadata history.
    public Path historyPath() {
        return path.resolve("history");
    }

    /// Returns the space that is kept for this directory's writes on a full disk.
    public Ballast ballast() {
        return ballast;
    }

    /// Releases the lock. Idempotent.
    @Override
    public void close() {
        if (lock.isOpen()) {
            release(path, realPath, lock);
        }
    }

    private static FileChannel lock(Path path, Path realPath) {
        // Closing a second channel on the lock file would release the first channel's POSIX lock.
        if (!HELD.add(realPath)) {
            throw new QuorumException.DirectoryLocked(path);
        }
        FileChannel channel = null;
        try {
            channel =
                    FileChannel.open(
                            path.resolve(LOCK_NAME),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            if (channel.tryLock() != null) {
                return channel;
            }
        } catch (IOException e) {
            release(path, realPath, channel);
            throw new QuorumException.Io(path, "lock", e);
        }
        release(path, realPath, channel);
        throw new QuorumException.DirectoryLocked(path);
    }

    private static void release(Path path, Path realPath, @Nullable FileChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            throw new QuorumException.Io(path, "unlock", e);
        } finally {
            HELD.remove(realPath);
        }
    }

    private static Path realPath(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            throw new QuorumException.Io(path, "resolve", e);
        }
    }
}
