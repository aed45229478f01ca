// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.file.PrivateDirectories;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/// Formats and validates the Ratis storage directory, `raft/<clusterId>/`.
///
/// It is validated before every start, because Ratis would silently recreate a missing directory
/// and could then vote twice in the same term.
final class RaftGroupDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(RaftGroupDirectory.class);

    /// The file that holds the term and vote, which [RaftVoteFile] describes.
    static final String VOTE_FILE = "raft-meta";

    static final String VOTERS_FILE = "raft-meta.conf";

    private RaftGroupDirectory() {}

    /// Creates the storage for an empty Raft group. The result is durable on return.
    static void format(Path directory, DirectoryIdentity identity) {
        var group = groupPath(directory, identity);
        try {
            PrivateDirectories.create(MetadataDirectory.raftPath(directory));
            var storage =
                    RaftStorage.newBuilder()
                            .setDirectory(group.toFile())
                            .setOption(RaftStorage.StartupOption.FORMAT)
                            .setLogCorruptionPolicy(CorruptionPolicy.EXCEPTION)
                            .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                            .build();
            storage.initialize();
            storage.close();
        } catch (IOException e) {
            throw new QuorumException.Io(group, "format", e);
        }
        AtomicFile.syncDirectory(group.resolve("current"));
        AtomicFile.syncDirectory(group);
        AtomicFile.syncParent(group);
        AtomicFile.syncDirectory(directory);
    }

    /// Moves the Raft storage and the history into the new directory `target`. The move is durable
    /// on return.
    static void moveLog(MetadataDirectory directory, Path target) {
        try {
            PrivateDirectories.create(target);
            for (var part : List.of(directory.raftPath(), directory.historyPath())) {
                if (Files.exists(part)) {
                    Files.move(part, target.resolve(directory.path().relativize(part)));
                }
            }
        } catch (IOException e) {
            throw new QuorumException.Io(target, "move the metadata log to", e);
        }
        AtomicFile.syncDirectory(target);
        AtomicFile.syncParent(target);
    }

    /// Validates the Raft storage, undoes an interrupted installation of a snapshot, deletes
    /// abandoned transfers, and quarantines the voters file if it is corrupt.
    ///
    /// @throws QuorumException.WipedDirectory if the storage, or its term and vote, are missing
    /// @throws QuorumException.Corrupt if the term and vote are corrupt
    /// @throws QuorumException.ForeignDirectory if it contains another Raft group, which Ratis
    ///   would also open
    static void check(MetadataDirectory directory) {
        var path = directory.path();
        var clusterId = directory.identity().clusterId().toString();
        var raftPath = directory.raftPath();
        if (!Files.isDirectory(raftPath)) {
            throw new QuorumException.WipedDirectory(path, "raft/ is missing");
        }
        try (var groups = Files.newDirectoryStream(raftPath)) {
            for (var group : groups) {
                var name = String.valueOf(group.getFileName());
                if (!name.equals(clusterId)) {
                    throw new QuorumException.ForeignDirectory(path, "Raft group", clusterId, name);
                }
            }
        } catch (IOException e) {
            throw new QuorumException.Io(raftPath, "list", e);
        }
        RaftVoteFile.check(directory);
        SnapshotInstallation.undoIfInterrupted(directory);
        SnapshotInstallation.deleteTransfers(directory);
        quarantineIfCorrupt(votersFile(directory));
    }

    /// Makes everything durable that a starting member will read. Ratis counts the entries that it
    /// finds as flushed, although the previous member may have ended before or during their flush.
    /// Only an open segment can have such entries. The other files are flushed before they get
    /// their names.
    ///
    /// @throws QuorumException.Io if that fails; the member must not start then
    static void makeDurable(MetadataDirectory directory) {
        var current = groupPath(directory.path(), directory.identity()).resolve("current");
        try (var segments = Files.newDirectoryStream(current, "log_inprogress_*")) {
            for (var segment : segments) {
                MetadataDiskReserve.rewrite(directory, segment);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(current, "list", e);
        }
        AtomicFile.syncDirectory(current);
        AtomicFile.syncDirectory(directory.path());
    }

    /// Returns the file in which Ratis keeps a copy of the log's latest configuration entry.
    static Path votersFile(MetadataDirectory directory) {
        return groupPath(directory.path(), directory.identity())
                .resolve("current")
                .resolve(VOTERS_FILE);
    }

    /// Returns the number of voters in the voters file, or 0 if there is no such file.
    static int storedVoterCount(MetadataDirectory directory) {
        var file = votersFile(directory);
        try {
            return Files.exists(file)
                    ? LogEntryProto.parseFrom(Files.readAllBytes(file))
                            .getConfigurationEntry()
                            .getPeersCount()
                    : 0;
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        }
    }

    /// Returns whether the storage has a log segment or a voters file.
    static boolean hasLog(Path directory, DirectoryIdentity identity) {
        var current = groupPath(directory, identity).resolve("current");
        if (!Files.isDirectory(current)) {
            return false;
        }
        try (var files = Files.newDirectoryStream(current, "{log_*," + VOTERS_FILE + "}")) {
            return files.iterator().hasNext();
        } catch (IOException e) {
            throw new QuorumException.Io(current, "list", e);
        }
    }

    /// Moves a corrupt voters file aside. Ratis can start without the file, but not with an invalid
    /// one.
    private static void quarantineIfCorrupt(Path file) {
        try {
            if (Files.exists(file) && !isValid(Files.readAllBytes(file))) {
                var quarantined = file.resolveSibling(VOTERS_FILE + ".damaged");
                Files.move(file, quarantined, StandardCopyOption.REPLACE_EXISTING);
                LOG.warn("Quarantined a corrupt Raft configuration file as {}", quarantined);
            }
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        }
    }

    private static boolean isValid(byte[] content) {
        try {
            var entry = LogEntryProto.parseFrom(content);
            for (var peer : entry.getConfigurationEntry().getPeersList()) {
                var _ = RaftPeerIds.voter(ProtoUtils.toRaftPeer(peer));
            }
            return entry.hasConfigurationEntry();
        } catch (InvalidProtocolBufferException | RuntimeException e) {
            return false;
        }
    }

    /// Writes a configuration entry to the voters file, unless that has it or a later one. Ratis
    /// ignores a failure of its own write, although the file is the only copy once the entry is
    /// purged from the log.
    ///
    /// @throws QuorumException.Io if the file cannot be written
    static void ensureVotersStored(MetadataDirectory directory, LogEntryProto entry) {
        var file = votersFile(directory);
        if (storedVotersIndex(file) < entry.getIndex()) {
            directory.ballast().run(() -> AtomicFile.write(file, entry.toByteArray()));
        }
    }

    private static long storedVotersIndex(Path file) {
        try {
            var stored = LogEntryProto.parseFrom(Files.readAllBytes(file));
            return stored.hasConfigurationEntry() ? stored.getIndex() : -1;
        } catch (IOException _) {
            return -1;
        }
    }

    /// Returns the error for a file of the Raft storage that the voter cannot do without.
    static QuorumException.Corrupt corrupt(Path file, String detail) {
        return new QuorumException.Corrupt(
                file,
                detail,
                "if a majority of the voters is intact, move this node's metadata directory away"
                        + " and replace the voter; see"
                        + " docs/guides/storage.md#a-metadata-file-is-corrupt");
    }

    /// Returns the Ratis storage directory of the group.
    static Path groupPath(Path directory, DirectoryIdentity identity) {
        return MetadataDirectory.raftPath(directory).resolve(identity.clusterId().toString());
    }
}
