// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/// The content of the write-ahead journal's checkpoint file. The journal stores each write as a
/// [JournalFrame] with a sequence number, and the checkpoint gives the range of frames that crash
/// recovery must find.
///
/// The file's type tag is `JRNL`. Its payload consists of three big-endian int64 values: the
/// journal ID and the two sequence numbers.
///
/// @param startSequence the first frame that recovery may need; earlier frames may be overwritten
/// @param endSequence the end of the range, exclusive. All frames in the range were flushed, so an
///   invalid one indicates corruption rather than a write that a crash interrupted.
record JournalCheckpoint(long startSequence, long endSequence) {
    static final JournalCheckpoint EMPTY = new JournalCheckpoint(1, 1);

    private static final int PAYLOAD_BYTES = 3 * Long.BYTES;

    /// Returns empty if the file is missing or corrupt, or belongs to another journal.
    static Optional<JournalCheckpoint> read(Disk disk, Path directory, long journalId) {
        return file(disk, directory).read()
                                instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                        && payload.remaining() == PAYLOAD_BYTES
                        && payload.getLong() == journalId
                ? Optional.of(new JournalCheckpoint(payload.getLong(), payload.getLong()))
                : Optional.empty();
    }

    /// Returns the journal that the file belongs to; empty if it is missing or corrupt.
    static OptionalLong journalId(Disk disk, Path directory) {
        return file(disk, directory).read()
                                instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                        && payload.remaining() == PAYLOAD_BYTES
                ? OptionalLong.of(payload.getLong())
                : OptionalLong.empty();
    }

    /// Replaces the file. Durable on return, as are all other entries of the directory.
    void write(Disk disk, Path directory, long journalId) {
        var payload = ByteBuffer.allocate(PAYLOAD_BYTES);
        payload.putLong(journalId).putLong(startSequence).putLong(endSequence);
        file(disk, directory).write(payload.array());
    }

    private static CheckpointFile file(Disk disk, Path directory) {
        return new CheckpointFile(disk, directory, JournalFile.CHECKPOINT_NAME, "JRNL", 1);
    }
}
