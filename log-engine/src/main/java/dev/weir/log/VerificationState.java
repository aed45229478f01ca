// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.LostJournalMarker;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;

/// Tracks whether a data directory may have lost unflushed data in an earlier run, and keeps the
/// marker files that record this across restarts. See [LogDirectory#isUnverified]. Thread-safe.
final class VerificationState {

    private static final Logger LOG = LoggerFactory.getLogger(VerificationState.class);

    private final Disk disk;
    private final Path path;
    private volatile boolean isUnverified;

    private VerificationState(Disk disk, Path path) {
        this.disk = disk;
        this.path = path;
        this.isUnverified = DiskFailureMarker.isUnverified(disk, path);
    }

    /// Reads the markers of a directory.
    ///
    /// @throws LogException.PreviousFailureException if its failure marker has not been removed
    static VerificationState load(Disk disk, Path path) {
        var reason = DiskFailureMarker.read(disk, path);
        if (reason.isPresent()) {
            throw new LogException.PreviousFailureException(
                    path.resolve(DiskFailureMarker.FILE), reason.get());
        }
        return new VerificationState(disk, path);
    }

    /// A failure of the current process does not change the result; it affects the next start.
    boolean isUnverified() {
        return isUnverified;
    }

    boolean hasLostJournal() {
        return isUnverified && LostJournalMarker.exists(disk, path);
    }

    /// Records a failure that the directory could not record when it happened. Durable on return.
    void onUnrecordedFailure() {
        LOG.warn(
                "{} had an I/O error in an earlier run; records that were not flushed then are not"
                        + " trusted",
                path);
        markUnverified("the cluster recorded an I/O error of an earlier run");
    }

    /// Durable on return.
    void markUnverified(String reason) {
        DiskFailureMarker.markUnverified(disk, path, reason);
        isUnverified = true;
    }

    /// Durable on return.
    void markVerified() {
        LostJournalMarker.delete(disk, path);
        DiskFailureMarker.markVerified(disk, path);
        isUnverified = false;
    }
}
