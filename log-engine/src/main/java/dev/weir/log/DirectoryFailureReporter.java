// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.diskspace.DiskShortage;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.log.error.LogException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Logs the I/O errors of one data directory, once instead of once per partition, and leaves a
/// [DiskFailureMarker] for the next start. Thread-safe.
final class DirectoryFailureReporter {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryFailureReporter.class);

    private final Disk disk;
    private final Path path;
    private final Executor background;
    private volatile boolean isMarking;

    /// @param disk must still accept writes after a failure
    DirectoryFailureReporter(Disk disk, Path path, Executor background) {
        this.disk = disk;
        this.path = path;
        this.background = background;
    }

    /// Makes a later failure leave a marker.
    void beginMarking() {
        isMarking = true;
    }

    /// Reports the error that takes the directory offline.
    void onFailure(LogException failure) {
        boolean isMarked = isMarking;
        log(failure, isMarked);
        if (!isMarked) {
            return;
        }
        try {
            // A failing disk may hang the calling thread.
            background.execute(
                    () ->
                            DiskFailureMarker.write(
                                    disk,
                                    path,
                                    failure.getMessage() + "",
                                    !DiskShortage.isCauseOf(failure)));
        } catch (RejectedExecutionException _) {
            // The executor is shutting down.
        }
    }

    /// Reports a failed read that counts as corruption.
    void onUnreadable(LogException failure) {
        LOG.warn(
                "Part of a file is unreadable and is treated as corrupt; check the disk: {}",
                failure.getMessage());
    }

    private void log(LogException failure, boolean isMarked) {
        if (DiskShortage.isCauseOf(failure)) {
            LOG.error(
                    "Data directory {} is offline until its disk has space: {}",
                    path,
                    failure.getMessage());
            return;
        }
        LOG.error(
                "Data directory {} is offline after an I/O error and accepts no more writes: {}{}",
                path,
                PermissionDiagnostics.explain(failure)
                        .orElseGet(() -> failure.getMessage() + ". Repair or replace the disk"),
                isMarked
                        ? "; remove the file '"
                                + DiskFailureMarker.FILE
                                + "' from the directory before the next start"
                        : "");
    }
}
