// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.log.MetadataLogListener;

import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;

/// Reads and writes metadata snapshot files. It uses the Ratis layout, `sm/snapshot.<term>_<index>`
/// with an `.md5` file beside it, so that Ratis can send snapshots to lagging voters.
///
/// Not thread-safe. Used on the state machine's apply thread.
final class MetadataSnapshotStore {

    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();

    void init(RaftStorage raftStorage) throws IOException {
        storage.init(raftStorage);
    }

    SimpleStateMachineStorage storage() {
        return storage;
    }

    /// Passes the latest snapshot to `listener`.
    ///
    /// @return the last entry that the snapshot covers, or null if there is no snapshot
    /// @throws IOException if the snapshot cannot be read or fails its checksum
    @Nullable TermIndex readLatest(MetadataLogListener listener) throws IOException {
        var latest = storage.loadLatestSnapshot();
        if (latest == null) {
            return null;
        }
        var file = latest.getFile().getPath();
        MD5FileUtil.verifySavedMD5(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
        try (var in = new BufferedInputStream(Files.newInputStream(file))) {
            listener.readSnapshot(in);
        }
        return latest.getTermIndex();
    }

    /// Writes a snapshot of the state of `listener`. On return, the file, its name and its checksum
    /// are durable, so the covered entries can be purged from the log.
    ///
    /// @param covered the last applied entry
    void write(TermIndex covered, MetadataLogListener listener) throws IOException {
        var file = storage.getSnapshotFile(covered.getTerm(), covered.getIndex()).toPath();
        var temporary = file.resolveSibling(file.getFileName() + ".tmp");
        MD5Hash md5;
        try {
            try (var fileOut = new FileOutputStream(temporary.toFile());
                    var out = new BufferedOutputStream(fileOut)) {
                listener.writeSnapshot(out);
                out.flush();
                fileOut.getFD().sync();
            }
            md5 = MD5FileUtil.computeMd5ForFile(temporary.toFile());
            // Save the checksum first. A snapshot without one would count as corrupt.
            MD5FileUtil.saveMD5File(file.toFile(), md5);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            // On a full disk, the log needs the space of an incomplete snapshot.
            Files.deleteIfExists(temporary);
        }
        AtomicFile.syncParent(file);
        storage.updateLatestSnapshot(
                new SingleFileSnapshotInfo(
                        new FileInfo(file, md5), covered.getTerm(), covered.getIndex()));
    }
}
