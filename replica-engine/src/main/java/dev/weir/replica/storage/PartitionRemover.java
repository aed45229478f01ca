// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.replica.Partition;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.quarantine.RecordDisposer;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Closes the replicas that are no longer assigned to a data directory, and disposes of their files
/// in the background. A new replica of the same partition must not be opened before that has ended.
///
/// Thread-safe. [#removeFinished] and [#remove] must be called by one thread at a time.
final class PartitionRemover {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionRemover.class);

    /// How long to wait for a partition to close, including its last flush.
    static final long CLOSE_TIMEOUT_MS = 10_000;

    private final LogDirectory directory;
    private final PartitionTable partitions;
    private final PartitionContext context;
    private final Executor recovery;

    /// Removals that may still be running.
    private final ConcurrentHashMap<TopicIdPartition, CompletableFuture<Void>> removals =
            new ConcurrentHashMap<>();

    PartitionRemover(
            LogDirectory directory,
            PartitionTable partitions,
            PartitionContext context,
            Executor recovery) {
        this.directory = directory;
        this.partitions = partitions;
        this.context = context;
        this.recovery = recovery;
    }

    /// Drops the entries of the removals that have ended.
    void removeFinished() {
        removals.values().removeIf(CompletableFuture::isDone);
    }

    boolean isBeingRemoved(TopicIdPartition id) {
        var removal = removals.get(id);
        return removal != null && !removal.isDone();
    }

    /// Opens a partition once the files of its previous replica are deleted, or that has timed out.
    /// No thread waits meanwhile, because the deletion needs the same pool.
    <T> CompletableFuture<T> afterRemoval(TopicIdPartition id, Supplier<T> opening) {
        var removal = removals.get(id);
        return removal == null
                ? CompletableFuture.supplyAsync(opening, recovery)
                : removal.copy()
                        .orTimeout(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .handleAsync((_, _) -> opening.get(), recovery);
    }

    /// Returns the step that disposes of a removed replica's files, given the wall-clock time. Call
    /// it before the replica learns of its removal, when it forgets that its leader lacks records.
    LongConsumer disposal(TopicIdPartition id, Optional<PartitionAssignment> successor) {
        if (successor.isPresent()
                && partitions.get(id) instanceof LocalPartition partition
                && partition.status().isAheadOfLeader()) {
            return nowMs -> RecordDisposer.quarantineReplica(directory, id, nowMs);
        }
        var uncleanEpoch = successor.stream().mapToInt(PartitionAssignment::uncleanEpoch).findAny();
        return nowMs -> RecordDisposer.removeReplica(directory, id, uncleanEpoch, nowMs);
    }

    /// Removes a partition from the table at once. Closes it and runs its [#disposal]
    /// asynchronously.
    void remove(TopicIdPartition id, LongConsumer disposal) {
        var last = partitions.remove(id);
        var closed =
                last instanceof LazyPartition lazy
                        ? lazy.close().thenCompose(PartitionRemover::close)
                        : close(last);
        // The deletion has no timeout, because a running flush still uses the files. If an earlier
        // removal is pending, the log was never reopened, and that removal deletes it.
        var removal =
                isBeingRemoved(id)
                        ? closed
                        : closed.thenRunAsync(() -> delete(id, disposal), recovery);
        removals.merge(id, removal, CompletableFuture::allOf);
    }

    private static CompletableFuture<Void> close(@Nullable Partition partition) {
        return partition instanceof LocalPartition local
                ? local.close().copy()
                : CompletableFuture.completedFuture(null);
    }

    private void delete(TopicIdPartition id, LongConsumer disposal) {
        try {
            disposal.accept(context.clocks().wallMs());
        } catch (LogException e) {
            LOG.atError()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log(
                            "Failed to delete the files of a removed partition; they will be"
                                    + " deleted later as a stray partition");
            context.onLogFailure().accept(e);
        }
    }
}
