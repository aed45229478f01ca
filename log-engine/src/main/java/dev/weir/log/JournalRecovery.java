// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalReplay;
import dev.weir.log.journal.SegmentRestorer;
import dev.weir.log.segment.PartitionFiles;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Replays the journal of a data directory that is being opened, and applies the result to its
/// recovery points, its quarantine and its [VerificationState]. Must be run once.
final class JournalRecovery implements SegmentRestorer.Logs {

    private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);

    private final LogDirectory directory;
    private final VerificationState verification;
    private final long nowMs;
    private final AtomicBoolean isLossReported = new AtomicBoolean();

    /// @param nowMs the wall-clock time, for the records that are quarantined
    JournalRecovery(LogDirectory directory, VerificationState verification, long nowMs) {
        this.directory = directory;
        this.verification = verification;
        this.nowMs = nowMs;
    }

    void run() {
        var disk = directory.disk();
        // Until the directory is open, nothing in it can be deleted to free space.
        disk.runWithReservedSpace(
                () -> onReplayed(JournalReplay.run(disk, directory.path(), this, this::onLoss)));
        if (verification.hasLostJournal() || directory.hasTornJournal()) {
            // The page cache may have the only copy of an invalid frame's records, and the logs are
            // not opened until the node has metadata.
            directory.partitions().forEach(id -> files(id).flushSegmentsFrom(recoveryPoint(id)));
        }
    }

    @Override
    public PartitionFiles files(TopicIdPartition partition) {
        return directory.files(partition);
    }

    @Override
    public long recoveryPoint(TopicIdPartition partition) {
        return directory.recoveryPoint(partition);
    }

    @Override
    public void quarantine(
            TopicIdPartition partition, Path staging, OptionalLong pendingEndOffset) {
        var entry = directory.quarantine().addDamaged(staging, partition, pendingEndOffset, nowMs);
        LOG.warn(
                "Quarantined records of the journal in {}, because their segment, its sidecar or"
                        + " earlier records are missing or corrupt; see 'weir quarantine list'",
                entry);
    }

    /// Raises the recovery points to the ends of the replayed batches. Otherwise recovery would
    /// take a corrupt batch before them for a torn write, and discard them with it.
    private void onReplayed(Map<TopicIdPartition, Long> endOffsets) {
        if (verification.isUnverified()) {
            return;
        }
        var raised = new TreeMap<>(endOffsets);
        raised.entrySet().removeIf(end -> end.getValue() <= recoveryPoint(end.getKey()));
        raised.keySet().stream()
                .filter(partition -> recoveryPoint(partition) == 0)
                .forEach(partition -> files(partition).flushEpochs());
        try {
            directory.recoveryPoints().store(raised);
        } catch (LogException.DiskFullException e) {
            LOG.debug("The recovery points of {} are raised later", directory.path(), e);
        }
    }

    private void onLoss(String reason) {
        if (isLossReported.getAndSet(true)) {
            return;
        }
        LOG.error(
                "Data directory {} may have lost acknowledged records: {}. Its replicas leave the"
                    + " ISR and copy their latest records from the other replicas; check the disk",
                directory.path(),
                reason);
        verification.markUnverified(reason);
    }
}
