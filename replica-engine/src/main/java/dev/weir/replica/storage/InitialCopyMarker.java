// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.CheckpointFile;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// A marker file, `initial-copy`, which records that a new replica of a compacted partition has not
/// yet caught up with its leader for the first time.
///
/// The file holds the leader epoch in which copying began. After a restart, [InitialCopyTracker]
/// resumes the copy only if the leader epoch is still the same. The file is in the log's directory,
/// so deleting the log atomically deletes the file too.
///
/// All methods block on the disk and throw [dev.weir.log.error.LogException] if the disk fails.
final class InitialCopyMarker {

    private final LogDirectory directory;
    private final Path logPath;
    private final CheckpointFile file;

    InitialCopyMarker(LogDirectory directory, TopicIdPartition id) {
        this.directory = directory;
        this.logPath = directory.path().resolve(id.directoryName());
        this.file = new CheckpointFile(directory.disk(), logPath, "initial-copy", "COPY", 1);
    }

    boolean exists() {
        return directory.disk().exists(file.path());
    }

    /// Returns whether the file is intact and holds `leaderEpoch`.
    boolean hasEpoch(int leaderEpoch) {
        return file.read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                && payload.remaining() == Integer.BYTES
                && payload.getInt() == leaderEpoch;
    }

    /// Creates the file, and the log's directory if it is missing. Durable on return.
    void write(int leaderEpoch) {
        directory.disk().createDirectories(logPath);
        // The log syncs this entry only if it creates the directory itself.
        directory.disk().syncDirectory(directory.path());
        file.write(ByteBuffer.allocate(Integer.BYTES).putInt(leaderEpoch).array());
    }

    /// Deletes the file if it exists. Durable on return.
    void delete() {
        file.delete();
    }
}
