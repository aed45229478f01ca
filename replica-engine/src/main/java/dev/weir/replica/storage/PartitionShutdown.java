// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.disk.Disk;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.shell.LocalPartition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// Closes the partitions of a data directory: drains pending produce requests, stops the replicas,
/// then flushes and closes the logs.
///
/// Each step waits for the local disk until no partition has finished for 10 s. Other replicas get
/// 1 s to acknowledge, because they may have stopped already. Requests that are still pending are
/// then answered with an unknown outcome. That does not make the stop unclean, since their records
/// are flushed like all others.
final class PartitionShutdown {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionShutdown.class);

    private static final long DISK_TIMEOUT_MS = 10_000;
    private static final long REPLICA_TIMEOUT_MS = 1_000;
    private static final int MAX_LISTED = 5;

    /// The number of logs that share their last flushes. Fewer logs are closed one by one, in
    /// parallel, as are all logs if the disk cannot share flushes.
    private static final int GROUP_SIZE = 250;

    private PartitionShutdown() {}

    /// Closes the partitions and their logs. Blocks.
    ///
    /// @param executor runs work that waits for the disk
    /// @return whether every log was closed in time and without failure
    static boolean close(List<LocalPartition> partitions, Disk disk, Executor executor) {
        drain(partitions);
        var clean =
                await(
                        "partitions to finish their disk writes",
                        partitions.stream().map(LocalPartition::close).toList());
        var closing = new ArrayList<CompletableFuture<Void>>();
        var tasks = new ArrayList<Runnable>();
        for (var partition : partitions) {
            closing.add(
                    CompletableFuture.supplyAsync(partition::log, tasks::add)
                            .thenCompose(log -> LogRepairManager.closeLog(log, executor)));
        }
        tasks.stream()
                .gather(Gatherers.windowFixed(tasks.size() < GROUP_SIZE ? 1 : GROUP_SIZE))
                .forEach(group -> executor.execute(() -> disk.runSharingFlushes(group, executor)));
        return await("logs to be flushed and closed", closing) && clean;
    }

    private static void drain(List<LocalPartition> partitions) {
        var drains = partitions.stream().map(LocalPartition::drain).toList();
        for (long waitedMs = REPLICA_TIMEOUT_MS;
                !isDoneWithin(drains, REPLICA_TIMEOUT_MS);
                waitedMs += REPLICA_TIMEOUT_MS) {
            var pending =
                    IntStream.range(0, drains.size())
                            .filter(i -> !drains.get(i).isDone())
                            .mapToObj(i -> partitions.get(i).status())
                            .toList();
            if (pending.isEmpty()) {
                return;
            }
            if (waitedMs >= DISK_TIMEOUT_MS
                    || pending.stream().allMatch(PartitionShutdown::waitsOnlyForReplicas)) {
                LOG.info(
                        "Waited {} ms for pending writes to {} partitions, whose producers must"
                                + " retry: {}",
                        waitedMs,
                        pending.size(),
                        pending.stream().limit(MAX_LISTED).map(PartitionShutdown::cause).toList());
                return;
            }
        }
    }

    private static boolean waitsOnlyForReplicas(PartitionStatus status) {
        return status.durableEndOffset() >= status.logEndOffset()
                && status.highWatermark() < status.logEndOffset();
    }

    private static String cause(PartitionStatus status) {
        if (!waitsOnlyForReplicas(status)) {
            return status.id() + " is waiting for the local disk";
        }
        var followers = status.replicas().stream().filter(id -> id != status.leaderId()).toList();
        return status.id() + " is waiting for the replicas on nodes " + followers;
    }

    /// Waits for tasks that depend on the local disk, and logs an error if one fails, or none
    /// finishes within 10 s.
    ///
    /// @param subject completes the message "waiting for 3 ..."
    /// @return whether all of them succeeded in time
    static boolean await(String subject, List<CompletableFuture<Void>> tasks) {
        if (!awaitWhileProgressing(tasks)) {
            LOG.error(
                    "Timed out after {} ms waiting for {} {}. The shutdown is not clean, so the"
                            + " next start recovers the logs. Check whether the disk is stalled",
                    DISK_TIMEOUT_MS,
                    countPending(tasks),
                    subject);
            return false;
        }
        var failed = tasks.stream().filter(CompletableFuture::isCompletedExceptionally).findFirst();
        failed.ifPresent(
                task -> LOG.error("Failed to close a partition cleanly", task.exceptionNow()));
        return failed.isEmpty();
    }

    private static boolean awaitWhileProgressing(List<CompletableFuture<Void>> tasks) {
        long before;
        do {
            before = countPending(tasks);
            if (isDoneWithin(tasks, DISK_TIMEOUT_MS)) {
                return true;
            }
        } while (countPending(tasks) < before);
        return false;
    }

    private static long countPending(List<CompletableFuture<Void>> tasks) {
        return tasks.stream().filter(task -> !task.isDone()).count();
    }

    private static boolean isDoneWithin(List<CompletableFuture<Void>> tasks, long timeoutMs) {
        try {
            CompletableFuture.allOf(tasks.toArray(CompletableFuture[]::new))
                    .get(timeoutMs, TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException _) {
            return true;
        } catch (TimeoutException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
