// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.file.PrivateDirectories;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.quorum.peer.VoterIntegrityFile;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.MD5FileUtil;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/// Replaces the identity file and the Raft storage in a node's metadata directory when `weir
/// recover-quorum` rebuilds a lost metadata quorum. These steps make a crash at any point safe:
///
/// 1. [#prepare] writes the new files to `recovery.tmp/new/`, which a node ignores.
/// 2. [#prepare] renames `recovery.tmp` to `recovery-pending`. From then on, the node refuses to
///    start until the recovery has been completed.
/// 3. [#complete] moves the old files into `recovery-pending` and the new files into place. It then
///    renames `recovery-pending`, to keep the old files as a backup.
///
/// The caller must hold the directory's lock. Not thread-safe.
final class RecoveryStaging {
    private static final String TEMPORARY = "recovery.tmp";
    private static final String PENDING = "recovery-pending";
    private static final String NEW = "new";

    private final MetadataDirectory directory;
    private final Path pending;
    private final Runnable afterStep;

    /// @param afterStep runs after each change on disk, so that tests can interrupt the recovery
    RecoveryStaging(MetadataDirectory directory, Runnable afterStep) {
        this.directory = directory;
        this.pending = directory.path().resolve(PENDING);
        this.afterStep = afterStep;
    }

    /// Checks that no recovery is half done.
    ///
    /// @throws QuorumException.RecoveryInterrupted if one is
    static void requireNotPending(Path directory) {
        if (isPending(directory)) {
            throw new QuorumException.RecoveryInterrupted(directory);
        }
    }

    /// Returns whether a recovery has been prepared but not completed.
    static boolean isPending(Path directory) {
        return Files.exists(directory.resolve(PENDING));
    }

    /// Writes the storage of a sole voter whose log consists of a snapshot of `image`. Durable on
    /// return.
    void prepare(DirectoryIdentity identity, RaftPeer self, long term, ClusterImage image) {
        var temporary = directory.path().resolve(TEMPORARY);
        try {
            FileUtils.deleteFully(temporary);
            PrivateDirectories.create(temporary);
            var staged = temporary.resolve(NEW);
            MetadataDirectory.format(staged, identity, RaftGroupDirectory::format);
            afterStep.run();
            writeGroup(RaftGroupDirectory.groupPath(staged, identity), self, term, image);
            AtomicFile.write(
                    temporary.resolve(MetadataDirectory.IDENTITY_FILE),
                    Files.readAllBytes(directory.path().resolve(MetadataDirectory.IDENTITY_FILE)));
            afterStep.run();
            move(temporary, pending);
        } catch (IOException e) {
            throw new QuorumException.Io(temporary, "write", e);
        }
    }

    private static void writeGroup(Path group, RaftPeer self, long term, ClusterImage image)
            throws IOException {
        var bytes = new ByteArrayOutputStream();
        ImageSnapshotCodec.write(image, bytes);
        var snapshots = Files.createDirectories(group.resolve("sm"));
        var snapshot =
                snapshots.resolve(
                        SimpleStateMachineStorage.getSnapshotFileName(term, image.offset()));
        AtomicFile.write(snapshot, bytes.toByteArray());
        MD5FileUtil.saveMD5File(
                snapshot.toFile(), MD5FileUtil.computeMd5ForFile(snapshot.toFile()));
        AtomicFile.syncDirectory(snapshots);
        AtomicFile.syncDirectory(group);

        var configuration =
                LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(image.offset())
                        .setConfigurationEntry(
                                RaftConfigurationProto.newBuilder()
                                        .addPeers(self.getRaftPeerProto()))
                        .build();
        var current = group.resolve("current");
        AtomicFile.write(
                current.resolve(RaftGroupDirectory.VOTERS_FILE), configuration.toByteArray());
        AtomicFile.write(
                current.resolve(RaftGroupDirectory.VOTE_FILE),
                ("term=" + term + "\nvotedFor=\n").getBytes(StandardCharsets.US_ASCII));
    }

    /// Completes a prepared recovery, from whichever step it has reached. Durable on return.
    ///
    /// @param backup the new subdirectory that receives the old files
    void complete(Path backup) {
        var staged = pending.resolve(NEW);
        var stagedRaft = MetadataDirectory.raftPath(staged);
        try {
            if (Files.exists(stagedRaft)) {
                var voterState = directory.path().resolve(VoterIntegrityFile.NAME);
                var rollbackMarker = directory.path().resolve(RollbackMarker.FILE);
                for (var old :
                        List.of(
                                directory.raftPath(),
                                directory.historyPath(),
                                voterState,
                                rollbackMarker)) {
                    move(old, pending.resolve(directory.path().relativize(old)));
                }
                move(stagedRaft, directory.raftPath());
            }
            move(
                    staged.resolve(MetadataDirectory.IDENTITY_FILE),
                    directory.path().resolve(MetadataDirectory.IDENTITY_FILE));
            MetadataDirectory.deleteTree(staged);
            afterStep.run();
            move(pending, backup);
        } catch (IOException e) {
            throw new QuorumException.Io(pending, "complete the recovery in", e);
        }
    }

    /// Moves a file or directory durably, unless an earlier attempt has moved it.
    private void move(Path from, Path to) throws IOException {
        if (Files.exists(from)) {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
            AtomicFile.syncParent(to);
            AtomicFile.syncParent(from);
            afterStep.run();
        }
    }
}
