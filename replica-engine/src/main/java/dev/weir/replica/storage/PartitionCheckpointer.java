// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.mailbox.ScanPacer;
import dev.weir.replica.Clocks;
import dev.weir.replica.shell.LocalPartition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;

/// Writes the recovery points, high watermarks and reconciled epochs of a data directory's active
/// partitions. A partition can become idle only after all of them have been written.
///
/// One thread calls [#checkpoint] and [#hasWork]. The other methods are thread-safe.
final class PartitionCheckpointer {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionCheckpointer.class);

    private final LogDirectory directory;
    private final PartitionTable partitions;
    private final HighWatermarkCheckpointer highWatermarks;
    private final LogRepairManager repairs;
    private final DirectoryFailureHandler failures;
    private final Clocks clocks;
    private final ScanPacer pacer = new ScanPacer();

    /// Whether the last checkpoint found no partitions.
    private boolean wasEmpty;

    /// Whether the last checkpoint wrote all its files.
    private boolean isComplete;

    PartitionCheckpointer(
            LogDirectory directory,
            PartitionTable partitions,
            HighWatermarkCheckpointer highWatermarks,
            LogRepairManager repairs,
            DirectoryFailureHandler failures,
            Clocks clocks) {
        this.directory = directory;
        this.partitions = partitions;
        this.highWatermarks = highWatermarks;
        this.repairs = repairs;
        this.failures = failures;
        this.clocks = clocks;
    }

    /// Returns whether another [#checkpoint] is needed.
    boolean hasWork() {
        return !wasEmpty || !partitions.isEmpty();
    }

    /// Writes the files, unless the [ScanPacer] delays that.
    ///
    /// @return whether the last attempt wrote all of them
    boolean checkpoint() {
        if (pacer.isDue(clocks.monotonicMs())) {
            isComplete = write();
        }
        return isComplete;
    }

    private boolean write() {
        long startMs = clocks.monotonicMs();
        // Set before writing, so that the removal of the last partition is followed by one more
        // checkpoint.
        wasEmpty = partitions.isEmpty() && partitions.activity().isEmpty();
        var active = partitions.activity().list();
        repairs.onActive(active);
        var logs = active.stream().map(LocalPartition::log).toList();
        boolean hasWrittenAll = failures.runGuarded(() -> directory.checkpoint(logs));
        hasWrittenAll &= failures.runGuarded(this::checkpointHighWatermarks);
        hasWrittenAll &= tryCheckpointReconciledEpochs(active);
        pacer.onScanned(active.size(), startMs, clocks.monotonicMs());
        return hasWrittenAll;
    }

    /// Returns whether the files of all these partitions were written.
    synchronized boolean tryCheckpointReconciledEpochs(List<LocalPartition> changed) {
        try {
            for (var partition : changed) {
                if (!failures.hasFailed()) {
                    partition.log().checkpointReconciledEpoch();
                }
            }
            return true;
        } catch (LogException.MissingFileException | LogException.DiskFullException e) {
            LOG.debug(
                    "Failed to write a reconciled-epoch file; retrying at the next checkpoint", e);
        } catch (LogException e) {
            failures.onLogFailure(e);
        }
        return false;
    }

    /// Does nothing if the directory has failed.
    void checkpointHighWatermarks() {
        if (!failures.hasFailed()) {
            highWatermarks.checkpoint();
        }
    }
}
