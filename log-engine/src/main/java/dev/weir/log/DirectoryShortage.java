// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.diskspace.DiskShortage;
import dev.weir.diskspace.DiskSpace;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalFile;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SplittableRandom;

/// Describes a data directory that went offline, or could not be opened, because its disk was full.
/// Also checks whether there is enough space to open the directory again (ADR 0047).
///
/// Once the directory has space again, the node restarts within the same process. Reopening the
/// directory in a running node would need a second path for recovery and registration.
///
/// Immutable. The methods that take a `Disk` block on I/O, and only one thread at a time may call
/// them for a directory.
///
/// @param reason the message of the failure
/// @param hasFailedFlush whether an fsync failed. If so, recent writes may be readable from the
///   page cache although they never reached the disk.
public record DirectoryShortage(Path path, String reason, boolean hasFailedFlush) {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryShortage.class);

    /// The free bytes that a directory needs in addition to the size of its journal.
    public static final long MIN_FREE_BYTES = 16L << 20;

    static final String PROBE_FILE = "space-probe.tmp";

    private static final int PROBE_BYTES = 1 << 20;

    /// Returns the shortage that caused a failure of the directory at `path`, or empty if it has
    /// another cause.
    public static Optional<DirectoryShortage> of(Path path, RuntimeException failure) {
        boolean hasFailedFlush =
                failure instanceof LogException.DiskFailedException
                        && DiskShortage.isCauseOf(failure);
        return hasFailedFlush || failure instanceof LogException.DiskFullException
                ? Optional.of(
                        new DirectoryShortage(path, failure.getMessage() + "", hasFailedFlush))
                : Optional.empty();
    }

    /// Returns whether the directory can be opened again, because it has the space to replay its
    /// journal. After a failed flush, this first marks it durably as
    /// [unverified][LogDirectory#isUnverified], which may have been impossible on the full disk.
    public boolean prepareReopen(Disk disk) {
        try {
            long journalBytes =
                    disk.status(path.resolve(JournalFile.NAME))
                            .map(Disk.FileStatus::sizeBytes)
                            .orElse(0L);
            if (!hasSpace(disk, path, MIN_FREE_BYTES + journalBytes)) {
                return false;
            }
            if (hasFailedFlush) {
                DiskFailureMarker.markUnverified(disk, path, reason);
            }
            return true;
        } catch (LogException | IllegalStateException e) {
            // The latter means that the failed directory is just creating the marker itself.
            LOG.debug("Cannot reopen {} yet", path, e);
            return false;
        }
    }

    /// Returns whether a data directory is mounted, has `bytes` and the reserved inodes free, and
    /// accepts a write and its flush. Only the write reveals a quota or a full thin volume.
    public static boolean hasSpace(Disk disk, Path directory, long bytes) {
        var probe = directory.resolve(PROBE_FILE);
        try {
            if (!disk.exists(directory.resolve(LogDirectoryIdentity.FILE))
                    || disk.usableBytes(directory) < bytes
                    || DiskSpace.of(directory).lacksInodes(DiskSpace.RESERVED_INODES)) {
                return false;
            }
            deleteIfExists(disk, probe);
            // Zeros would take no space on a volume that compresses.
            var content = new byte[PROBE_BYTES];
            new SplittableRandom().nextBytes(content);
            try (var file = disk.create(probe)) {
                file.write(0, ByteBuffer.wrap(content));
                file.flush();
            } finally {
                deleteIfExists(disk, probe);
            }
            return true;
        } catch (LogException e) {
            LOG.debug("A test write to {} failed", directory, e);
            return false;
        }
    }

    private static void deleteIfExists(Disk disk, Path file) {
        if (disk.exists(file)) {
            disk.delete(file);
        }
    }
}
