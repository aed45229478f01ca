// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// Copies the partitions of a cluster into a backup, by running a [PartitionBackupTask] for each. A
/// partition that the cluster cannot serve is recorded as missing, and does not keep the others
/// from being copied. Not thread-safe, except for [#isDeleted].
final class PartitionCopier {
    /// How long a run waits for the transactions that are open at its start, unless the retry
    /// timeout is shorter.
    private static final long MAX_TRANSACTION_WAIT_NS = 10_000_000_000L;

    private final long retryTimeoutNs;
    private final ClusterRetrier retrier;
    private final BackupListener listener;
    private final TopicDeletionCheck deletions;
    private final OfflinePartitions offline;

    /// The tasks that wait for a leader.
    private final Set<PartitionBackupTask> deferred = ConcurrentHashMap.newKeySet();

    private final Set<String> deletedIds = ConcurrentHashMap.newKeySet();

    PartitionCopier(
            Admin admin,
            TopicDeletionCheck deletions,
            Duration retryTimeout,
            BackupListener listener) {
        this.retryTimeoutNs = TimeUnit.NANOSECONDS.convert(retryTimeout);
        this.retrier = new ClusterRetrier(retryTimeout, listener);
        this.listener = listener;
        this.deletions = deletions;
        this.offline = new OfflinePartitions(admin, retrier);
    }

    /// Returns whether the topic was found deleted while it was being copied.
    boolean isDeleted(TopicBackup topic) {
        return deletedIds.contains(topic.id());
    }

    /// Blocks until every task has finished or failed, or its topic is deleted.
    ///
    /// @param tick called on this thread about ten times per second while records are copied
    /// @throws BackupException if the directory cannot be written, or the whole cluster fails
    void copy(List<PartitionBackupTask> all, Runnable tick) {
        copyAvailable(all, all, tick);
        long startNs = System.nanoTime();
        while (!deferred.isEmpty()
                && System.nanoTime() - startNs < retryTimeoutNs
                && !Thread.currentThread().isInterrupted()) {
            listener.onProgress(
                    "waiting for a leader of %,d partition(s)".formatted(deferred.size()));
            LockSupport.parkNanos(OfflinePartitions.REFRESH_INTERVAL_NS);
            copyAvailable(List.copyOf(deferred), all, tick);
        }
        deferred.forEach(task -> task.fail("the partition has no leader"));
    }

    private void copyAvailable(
            List<PartitionBackupTask> tasks, List<PartitionBackupTask> all, Runnable tick) {
        deferred.clear();
        offline.refresh();
        ParallelTasks.run(
                tasks,
                task -> runStep(task, task::captureEndOffset),
                finished ->
                        listener.onProgress(
                                "reading end offsets: %,d of %,d partitions"
                                        .formatted(finished, tasks.size())));
        long transactionDeadlineNs = transactionDeadlineNs();
        ParallelTasks.run(
                tasks,
                task -> runStep(task, () -> task.copy(transactionDeadlineNs)),
                finished -> {
                    tick.run();
                    long bytes = all.stream().mapToLong(PartitionBackupTask::copiedBytes).sum();
                    listener.onProgress(
                            "copied %,d MB, %,d of %,d partitions complete"
                                    .formatted(
                                            bytes / 1_000_000,
                                            all.size() - tasks.size() + finished,
                                            all.size()));
                });
    }

    private long transactionDeadlineNs() {
        return System.nanoTime() + Math.min(MAX_TRANSACTION_WAIT_NS, retryTimeoutNs);
    }

    /// Returns whether a copied transaction may have records after the end of any partition's copy.
    /// Call it after [#copy].
    boolean mayContinueTransactions(List<PartitionBackupTask> tasks) {
        var isFound = new AtomicBoolean();
        long deadlineNs = transactionDeadlineNs();
        ParallelTasks.run(
                tasks,
                task -> {
                    if (!isFound.get()
                            && !isDeleted(task.topic())
                            && task.mayContinueTransaction(deadlineNs)) {
                        isFound.set(true);
                    }
                },
                finished ->
                        listener.onProgress(
                                "checking transactions: %,d of %,d partitions"
                                        .formatted(finished, tasks.size())));
        return isFound.get();
    }

    private void runStep(PartitionBackupTask task, Runnable step) {
        if (!task.hasFailed() && !deferred.contains(task)) {
            retrier.tryRun(
                            "back up " + task.partition(),
                            task::copiedBytes,
                            () -> attempt(task, step))
                    .ifPresent(failure -> task.fail(ClusterRetrier.describe(failure)));
        }
    }

    private void attempt(PartitionBackupTask task, Runnable step) {
        var topic = task.topic();
        if (isDeleted(topic)) {
            return;
        }
        if (offline.contains(task.partition())) {
            deferred.add(task);
            return;
        }
        try {
            step.run();
        } catch (ClientException e) {
            if (!TopicDeletionCheck.isUnknownTopic(e)
                    || !deletions.isDeleted(topic.name(), topic.id())) {
                offline.refresh();
                throw e;
            }
            if (deletedIds.add(topic.id())) {
                listener.onWarning(
                        "topic %s was deleted while it was being backed up"
                                .formatted(topic.name()));
            }
        }
    }
}
