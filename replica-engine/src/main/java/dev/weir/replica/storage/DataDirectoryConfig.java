// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogDirectoryConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.shell.PartitionContext;

import java.nio.file.Path;
import java.util.UUID;

/// The configuration of a data directory: its path, expected owner, thread counts and limits.
///
/// @param clusterId the cluster that the directory must belong to
/// @param nodeId the node that it must belong to
/// @param workerThreads the number of threads that drain the partition mailboxes that no event loop
///   drains inline
/// @param readerThreads the number of threads for reads that may block on the disk
/// @param flushThreads the maximum number of concurrent flushes
/// @param recoveryThreads the maximum number of partitions that are opened concurrently
/// @param maxBatchBytes the maximum size of a batch from a client
/// @param replicaLagTimeMaxMs how long a follower may be behind before it is removed from the ISR
/// @param retentionCheckMs the interval between retention checks
/// @param budgets the resource limits shared by the directory's logs
/// @param scrubRate the rate at which stored segments are verified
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
        DirectoryScrubber.Rate scrubRate) {

    private static final long RETENTION_CHECK_MS = 60_000;

    public DataDirectoryConfig {
        if (workerThreads < 1 || readerThreads < 1 || flushThreads < 1 || recoveryThreads < 1) {
            throw new IllegalArgumentException("thread counts must be at least 1");
        }
        if (maxBatchBytes < 1) {
            throw new IllegalArgumentException(
                    "maxBatchBytes must be at least 1, but is " + maxBatchBytes);
        }
    }

    /// Returns the defaults for a machine with the given number of processors.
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
                DirectoryScrubber.Rate.DEFAULT);
    }

    /// Returns a copy with different budgets.
    DataDirectoryConfig withBudgets(LogDirectoryConfig newBudgets) {
        return with(path, newBudgets);
    }

    /// Returns a copy for another directory of the same node.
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
