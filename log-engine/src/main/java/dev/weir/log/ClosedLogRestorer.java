// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.salvage.DeletedSegmentRestorer;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;

import java.util.ArrayList;
import java.util.List;

/// Writes the files of a closed log again after another process has deleted some of them. The
/// segments are copied from their file descriptors, which are still open. Must be run once.
///
/// @param storedEpochsEndOffset the exclusive end of the records whose epochs were in the file
/// @param lost the retained segments to restore
record ClosedLogRestorer(
        RecoveryPointTracker recoveryPoints,
        TopicIdPartition partition,
        PartitionFiles files,
        LogConfig config,
        LogStartState start,
        LeaderEpochHistory epochs,
        long storedEpochsEndOffset,
        long durableEndOffset,
        long endOffset,
        List<LogSegment> lost)
        implements Runnable {

    /// Rewrites the state files and the segments, and releases the segments. A segment that cannot
    /// be restored does not stop the others.
    ///
    /// @throws LogException the first failure
    @Override
    public void run() {
        var failures = new ArrayList<LogException>();
        try {
            recoveryPoints.raise(partition, Math.min(durableEndOffset, storedEpochsEndOffset));
            files.create();
            files.writeEpochs(epochs);
            recoveryPoints.raise(partition, durableEndOffset);
            files.writeProducerSnapshot(start.offset(), start.producerSnapshot());
            files.writeLogStart(start.offset());
            files.syncEntries(true);
            for (var segment : lost) {
                try {
                    DeletedSegmentRestorer.restore(files, segment, config.indexIntervalBytes());
                } catch (LogException e) {
                    failures.add(e);
                }
            }
        } catch (LogException e) {
            failures.add(e);
        } finally {
            lost.forEach(LogSegment::release);
        }
        if (!failures.isEmpty()) {
            try {
                files.deleteEpochsIfOlderThan(epochs);
            } finally {
                // Records may have been acknowledged before their flush.
                recoveryPoints.raise(partition, endOffset);
            }
            throw failures.getFirst();
        }
    }
}
