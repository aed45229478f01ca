// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogDirectoryConfig;
import dev.weir.replica.core.ReplicaLimits;
import dev.weir.replica.shell.PartitionContext;

import java.nio.file.Path;
import java.util.UUID;

/// What a data directory is opened with.
///
/// @param path the directory
/// @param clusterId the cluster it must belong to
/// @param nodeId the node it must belong to
/// @param workerThreads threads that drain partitions whose event loop had no time, and others'
///   events
/// @param readerThreads threads for reads that may wait for the disk
/// @param flushThreads flushes that run at the same time
/// @param recoveryThreads partitions opened at the same time
/// @param maxBatchBytes largest batch taken from clients, in bytes
/// @param replicaLagTimeMaxMs how long a follower may be behind and stay in the ISR
/// @param retentionCheckMs between two looks for segments that topics do not keep any more
/// @param budgets of its logs
/// @param scrubRate how fast what lies still is looked at
public record DataDirectoryConfig(
        Path path,
        UUID clusterId,
        int nodeId,
        int workerThreads,
        int readerThreads,
        int flushThreads,
        int recoveryThreads,
        int maxBatchBytes,
        long replicaLagTimeMaxMs,
        long retentionCheckMs,
        LogDirectoryConfig budgets,
        LogScrubber.Rate scrubRate) {

    private static final long RETENTION_CHECK_MS = 60_000;

    public DataDirectoryConfig {
        if (workerThreads < 1 || readerThreads < 1 || flushThreads < 1 || recoveryThreads < 1) {
            throw new IllegalArgumentException("thread counts must be at least 1");
        }
        if (maxBatchBytes < 1) {
            throw new IllegalArgumentException("batchBytesMax " + maxBatchBytes + " < 1");
        }
    }

    /// The defaults for a machine with this many processors.
    public static DataDirectoryConfig of(Path path, UUID clusterId, int nodeId, int processors) {
        var workers = Math.max(2, processors);
        return new DataDirectoryConfig(
                path,
                clusterId,
                nodeId,
                workers,
                2,
                2,
                Math.max(2, processors),
                PartitionContext.MAX_BATCH_BYTES,
                ReplicaLimits.DEFAULT_LAG_TIME_MAX_MS,
                RETENTION_CHECK_MS,
                LogDirectoryConfig.DEFAULT,
                LogScrubber.Rate.DEFAULT);
    }

    /// The same with other budgets.
    DataDirectoryConfig withBudgets(LogDirectoryConfig newBudgets) {
        return with(path, newBudgets);
    }

    /// The same for another directory of the node.
    DataDirectoryConfig withPath(Path other) {
        return with(other, budgets);
    }

    private DataDirectoryConfig with(Path nextPath, LogDirectoryConfig nextBudgets) {
        return new DataDirectoryConfig(
                nextPath,
                clusterId,
                nodeId,
                workerThreads,
                readerThreads,
                flushThreads,
                recoveryThreads,
                maxBatchBytes,
                replicaLagTimeMaxMs,
                retentionCheckMs,
                nextBudgets,
                scrubRate);
    }
}
