// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.DirectoryShortage;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.UUID;

/// Opens a data directory, and retries while its disk is too full.
///
/// After a crash, opening a directory replays its write-ahead journal into the segment files. The
/// replay can need as much free space as the journal's size, which is more than the node keeps in
/// reserve (ADR 0047). A failed attempt keeps the journal, so retrying is safe.
///
/// The node cannot run without its main data directory, so that directory is retried indefinitely.
/// Additional data directories must not keep the node from starting. For them, this class gives up
/// after about six seconds, or at once if a flush has failed.
///
/// While the node waits for space in its main directory, it does not serve its other directories
/// either.
///
/// Thread-safe. An interrupt ends the wait by throwing the failure of the last attempt.
public final class SpaceAwaitingOpener implements DirectoryOpener {

    private static final Logger LOG = LoggerFactory.getLogger(SpaceAwaitingOpener.class);

    private static final long FIRST_DELAY_MS = 100;
    private static final long MAX_DELAY_MS = 5_000;

    private final DirectoryOpener opener;
    private final Path mainDirectory;
    private final Disk disk;

    /// @param disk gives access to the main directory while it is not open
    public SpaceAwaitingOpener(DirectoryOpener opener, Path mainDirectory, Disk disk) {
        this.disk = disk;
        this.mainDirectory = mainDirectory;
        this.opener = opener;
    }

    @Override
    public DataDirectory open(
            DataDirectoryConfig config, DirectoryDependencies ports, UUID incarnation) {
        for (long delayMs = FIRST_DELAY_MS; ; delayMs = Math.min(2 * delayMs, MAX_DELAY_MS)) {
            try {
                return opener.open(config, ports, incarnation);
            } catch (LogException full) {
                var shortage = DirectoryShortage.of(config.path(), full).orElseThrow(() -> full);
                if ((delayMs == MAX_DELAY_MS || shortage.hasFailedFlush())
                        && !config.path().equals(mainDirectory)) {
                    throw full;
                }
                if (delayMs == FIRST_DELAY_MS) {
                    LOG.warn(
                            "Cannot open the data directory {} yet: {}. The node starts when bytes"
                                    + " or inodes are freed; a replay of the journal needs at most"
                                    + " the size of journal.wal. Do not delete that file",
                            config.path(),
                            full.getMessage());
                }
                try {
                    Thread.sleep(delayMs);
                    while (shortage.hasFailedFlush() && !shortage.prepareReopen(disk)) {
                        Thread.sleep(MAX_DELAY_MS);
                    }
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                    throw full;
                }
            }
        }
    }
}
