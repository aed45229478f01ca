// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.Disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/// The old log of a replica that is fetching its records from the leader again. The old log is set
/// aside on disk (quarantined) until the new copy is complete. Deleting it earlier could lose
/// records, because the leader's log may turn out to be corrupt.
///
/// @param isOverdue whether the copy has stalled, so that an operator must be told about the
///   quarantined log
public record ReplacedLog(QuarantineEntry entry, Origin origin, boolean isOverdue) {

    private static final String ON_SCHEDULE_FILE = "on-schedule";
    private static final int ORIGIN_BYTES = Long.BYTES + Integer.BYTES + 1;

    /// The state of the log and its replica at the time of the replacement.
    ///
    /// @param endOffset the log end offset, exclusive
    /// @param reconciledEpoch see [dev.weir.log.PartitionLog#reconciledEpoch]
    /// @param wasElectable whether the replica was in the ISR or ELR. A later membership of the ISR
    ///   then does not show that it has caught up.
    public record Origin(long endOffset, int reconciledEpoch, boolean wasElectable) {}

    /// Returns whether a replica's copy is still awaited, and the state of the entry if so. A
    /// corrupt marker counts as missing, which keeps the entry for an operator.
    static Optional<ReplacedLog> read(Disk disk, QuarantineEntry entry) {
        if (entry.reason() == QuarantineEntry.Reason.REPLACED
                && marker(disk, entry.directory()).read()
                        instanceof CheckpointFile.ReadOutcome.Present(_, var payload)) {
            var origin = new Origin(payload.getLong(), payload.getInt(), payload.get() != 0);
            boolean isOverdue = !disk.exists(entry.directory().resolve(ON_SCHEDULE_FILE));
            return Optional.of(new ReplacedLog(entry, origin, isOverdue));
        }
        return Optional.empty();
    }

    /// Writes the markers into a directory that is about to become an entry. Durable on return.
    static void write(Disk disk, Path directory, Origin origin) {
        if (!disk.exists(directory.resolve(ON_SCHEDULE_FILE))) {
            disk.create(directory.resolve(ON_SCHEDULE_FILE)).close();
        }
        marker(disk, directory)
                .write(
                        ByteBuffer.allocate(ORIGIN_BYTES)
                                .putLong(origin.endOffset())
                                .putInt(origin.reconciledEpoch())
                                .put((byte) (origin.wasElectable() ? 1 : 0))
                                .array());
    }

    /// Deletes a file instead of writing one, because a full disk is one cause of a stall.
    void markOverdue(Disk disk) {
        if (disk.exists(entry.directory().resolve(ON_SCHEDULE_FILE))) {
            disk.delete(entry.directory().resolve(ON_SCHEDULE_FILE));
            disk.syncDirectory(entry.directory());
        }
    }

    void deleteMarker(Disk disk) {
        marker(disk, entry.directory()).delete();
    }

    private static CheckpointFile marker(Disk disk, Path directory) {
        return new CheckpointFile(disk, directory, "copy-pending", "CPND", 1);
    }
}
