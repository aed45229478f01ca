// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.peer.VoterIntegrityFile;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/// Records in a node's metadata directory whether the node is a voter of the metadata quorum. The
/// node thus keeps its role across restarts, even if its `quorum.voters` setting is outdated (ADR
/// 0031).
///
/// A node normally counts as a voter if its directory contains a Raft log. However, the log remains
/// when the node is removed from the quorum. The node therefore records its removal by writing the
/// directory's unique id to the file `removed-voter`. If the node later becomes a voter again, it
/// gets an empty log and a new directory id. The id in the file then no longer matches, so the node
/// no longer counts as removed.
///
/// The methods throw [QuorumException] if the directory cannot be read or written. Not thread-safe.
///
/// A voter whose disk was replaced has forgotten its vote, and could vote twice in a term. A
/// voter's name in the quorum therefore contains the random id of its directory, so that a node
/// with a new disk counts as a different voter (ADR 0005).
///
/// @param path the metadata directory, which need not be formatted
public record VoterDirectory(Path path) {
    static final String REMOVED_FILE = "removed-voter";

    /// The subdirectory that keeps the log of the previous identity.
    private static final String PREVIOUS_LOG = "removed-voter-log";

    /// Returns whether the node must run a quorum member when it starts.
    ///
    /// @param isConfigured whether its configuration file makes it a voter
    public boolean runsMember(boolean isConfigured) {
        // The member reports an interrupted recovery when it starts.
        return RecoveryStaging.isPending(path) || (!isRemoved() && (isConfigured || hasLog()));
    }

    /// Returns whether the directory has received entries of the metadata log.
    private boolean hasLog() {
        return MetadataQuorum.identityOf(path)
                .filter(identity -> RaftGroupDirectory.hasLog(path, identity))
                .isPresent();
    }

    /// Returns whether the directory's current identity was removed from the quorum.
    boolean isRemoved() {
        if (!wasEverRemoved()) {
            return false;
        }
        var file = path.resolve(REMOVED_FILE);
        try {
            var directoryId = MetadataDirectory.identityOf(path).directoryId();
            return Files.readString(file).strip().equals(directoryId.toString());
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        }
    }

    /// Returns the metadata in the directory's log, including uncommitted changes, as far as it is
    /// readable. The image is empty if there is no log. Takes no lock and changes no file.
    public ClusterImage peekImage() {
        return MetadataQuorum.identityOf(path)
                .map(identity -> StoppedVoterLog.peek(path, identity))
                .orElse(ClusterImage.EMPTY);
    }

    /// Returns whether any identity of this directory was removed or replaced. This proves that the
    /// cluster has a quorum, so the node must not start a new one.
    public boolean wasEverRemoved() {
        return Files.exists(path.resolve(REMOVED_FILE));
    }

    /// Records that the directory's current identity is not a voter. Durable on return.
    public void markRemoved() {
        var directoryId = MetadataDirectory.identityOf(path).directoryId();
        AtomicFile.write(
                path.resolve(REMOVED_FILE), (directoryId + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /// Gives a directory that is not in use a new id and an empty log. The previous log is kept in
    /// a subdirectory until the next call. Durable on return, and can be repeated after a crash.
    public void renew(int nodeId, UUID clusterId) {
        try (var held = MetadataDirectory.open(path, nodeId, clusterId)) {
            // Until the new id is written, the marker keeps the old id from voting without its log.
            markRemoved();
            MetadataDirectory.deleteTree(path.resolve(PREVIOUS_LOG));
            RaftGroupDirectory.moveLog(held, path.resolve(PREVIOUS_LOG));
            new VoterIntegrityFile(path).write(VoterIntegrityState.EMPTY);
            var identity = new DirectoryIdentity(clusterId, nodeId, UUID.randomUUID());
            RaftGroupDirectory.format(path, identity);
            held.replaceIdentity(identity);
        }
    }

    /// Binds a directory that has never run a member to another cluster. Durable on return, and can
    /// be repeated after a crash.
    ///
    /// @throws IllegalStateException if the directory has a log
    public void changeClusterId(int nodeId, UUID clusterId) {
        try (var held = MetadataDirectory.open(path, nodeId, null)) {
            if (hasLog()) {
                throw new IllegalStateException(path + " has the metadata of another cluster");
            }
            var identity = new DirectoryIdentity(clusterId, nodeId, held.identity().directoryId());
            MetadataDirectory.deleteTree(held.raftPath());
            RaftGroupDirectory.format(path, identity);
            held.replaceIdentity(identity);
        }
    }
}
