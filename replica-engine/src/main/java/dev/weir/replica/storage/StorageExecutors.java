// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.JournalQueue;
import dev.weir.replica.shell.PartitionExecutors;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The thread pools of one data directory. Their threads are never interrupted while they may
/// access a file, because an interrupt closes the file channel for all threads.
///
/// @param workers drains partition mailboxes; the queue is bounded because each partition is in it
///   at most once
/// @param firstAppends like `workers`, for the turns that append to a log without an active segment
/// @param readers runs reads that may block on the disk; rejects tasks when [#MAX_COLD_READS] are
///   queued
/// @param flushes has one thread per concurrent flush and one for the journal, plus one for each
///   mailbox turn that may follow a flush
/// @param recovery opens, closes and removes partitions; the queue is bounded by their number
/// @param background preallocates space, and unmaps and deletes files
/// @param cleaner compacts logs
/// @param timer delivers ticks; must not block on the disk
/// @param checkpoints writes checkpoints; may block on the disk
/// @param journal flushes the segments whose batches are in the journal
/// @param repair restores and salvages logs; [LogRepairManager] shuts it down
/// @param scrub scans segments; [DirectoryScrubber] shuts it down
/// @param scrubRepair repairs corrupt segments; [DirectoryScrubber] shuts it down
/// @param delayed see [PartitionExecutors#delayed]
/// @param journalTimer spaces the writes to the journal
public record StorageExecutors(
        ExecutorService workers,
        ExecutorService firstAppends,
        ExecutorService readers,
        ExecutorService flushes,
        ExecutorService recovery,
        ExecutorService background,
        ExecutorService cleaner,
        ScheduledExecutorService timer,
        ScheduledExecutorService checkpoints,
        ScheduledExecutorService journal,
        ExecutorService repair,
        ScheduledExecutorService scrub,
        ScheduledExecutorService scrubRepair,
        Executor delayed,
        JournalQueue.Timer journalTimer) {

    /// The maximum number of disk reads that may be queued for a reader thread.
    static final int MAX_COLD_READS = 1_024;

    private static final long IDLE_SECONDS = 10;

    /// How long to wait for each pool's tasks at shutdown.
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 10;

    private static final Logger LOG = LoggerFactory.getLogger(StorageExecutors.class);

    /// The rest of the node outlives its data directories and may still post to a closed partition.
    /// The turn runs on a thread of its own, so the sender sees no exception and a request is
    /// answered with `Closed`.
    private static final RejectedExecutionHandler RUN_LATE_TURN =
            (turn, _) -> Thread.ofVirtual().name("weir-late-turn").start(turn);

    /// Disk work must not start once the directory is closed and unlocked. It can only arrive from
    /// a partition that did not close in time, and then the stop does not count as clean.
    private static final RejectedExecutionHandler DISCARD = new ThreadPoolExecutor.DiscardPolicy();

    static StorageExecutors start(DataDirectoryConfig config) {
        return new StorageExecutors(
                fixed("worker", config.workerThreads(), RUN_LATE_TURN),
                fixed("first-append", Math.ceilDiv(config.workerThreads(), 2), RUN_LATE_TURN),
                new ThreadPoolExecutor(
                        config.readerThreads(),
                        config.readerThreads(),
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(MAX_COLD_READS),
                        new NamedThreadFactory("reader")),
                fixed("flush", config.flushThreads() + 1 + config.workerThreads(), DISCARD),
                elasticPool("recovery", config.recoveryThreads()),
                Executors.newSingleThreadExecutor(new NamedThreadFactory("space")),
                elasticPool("cleaner", 1),
                Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("tick")),
                Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("checkpoint")),
                Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("journal")),
                elasticPool("repair", 1),
                Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("scrub")),
                Executors.newSingleThreadScheduledExecutor(new NamedThreadFactory("scrub-repair")),
                PartitionExecutors.SHARED_TIMER,
                JournalQueue.Timer.SYSTEM);
    }

    /// The queue is unbounded, so `afterStop` only sees tasks that arrive after [#stop].
    private static ThreadPoolExecutor fixed(
            String name, int threads, RejectedExecutionHandler afterStop) {
        return new ThreadPoolExecutor(
                threads,
                threads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new NamedThreadFactory(name),
                afterStop);
    }

    private static ExecutorService elasticPool(String name, int threads) {
        var pool = fixed(name, threads, DISCARD);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /// Stops the periodic tasks and waits for those that are already running or submitted.
    void stopTimers() {
        timer.shutdown();
        awaitTermination("ticks", timer);
        checkpoints.shutdown();
        awaitTermination("checkpoints", checkpoints);
        journal.shutdown();
        awaitTermination("journal checkpoints", journal);
    }

    /// Shuts down the remaining pools and waits for their submitted tasks.
    void stop() {
        for (var pool :
                List.of(workers, firstAppends, readers, flushes, recovery, cleaner, background)) {
            pool.shutdown();
        }
        awaitTermination("workers", workers);
        awaitTermination("first appends", firstAppends);
        awaitTermination("readers", readers);
        awaitTermination("flushes", flushes);
        awaitTermination("recovery", recovery);
        awaitTermination("cleaner", cleaner);
        awaitTermination("background", background);
    }

    /// Waits up to `timeoutMs` for each pool that accesses files, and returns whether all have
    /// ended.
    boolean awaitStopped(long timeoutMs) throws InterruptedException {
        var pools =
                List.of(
                        workers,
                        firstAppends,
                        readers,
                        flushes,
                        recovery,
                        background,
                        cleaner,
                        checkpoints,
                        journal,
                        repair,
                        scrub,
                        scrubRepair);
        for (var pool : pools) {
            if (!pool.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS)) {
                return false;
            }
        }
        return true;
    }

    /// Threads that do not finish in time are not interrupted, because they may be accessing a
    /// file. They are daemon threads.
    private static void awaitTermination(String name, ExecutorService pool) {
        try {
            if (!pool.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "A thread pool of the data directory did not stop within {} s: {}",
                        SHUTDOWN_TIMEOUT_SECONDS,
                        name);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
