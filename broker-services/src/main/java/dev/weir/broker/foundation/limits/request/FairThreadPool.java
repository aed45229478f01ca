// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.OwnerLedger;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.NamedThreadFactory;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs CPU-intensive tasks of clients on a fixed number of threads. Users with waiting tasks get
/// equal time, however many tasks each has submitted. A running task is not interrupted.
///
/// Once the shared threads are busy, only a user or address without a running task gets one of the
/// reserved threads, and the operating system divides the processors among them. A user that
/// submits short tasks one at a time would otherwise wait for another user's long task before each
/// of them.
///
/// Threads start on demand and end when they are idle, so an unused pool has none and need not be
/// closed.
///
/// Thread-safe.
public final class FairThreadPool {

    private static final long IDLE_TIMEOUT_MS = 1_000;

    private final ThreadPoolExecutor threads;
    private final int sharedThreads;

    @GuardedBy("this")
    private final FairRequestQueue waiting = new FairRequestQueue(RequestScheduler.SLICE_NS);

    @GuardedBy("this")
    private final OwnerLedger waitingCounts = new OwnerLedger();

    /// The user or address of each running task.
    @GuardedBy("this")
    private final List<ResourceOwner> running = new ArrayList<>();

    /// @param name the purpose of the threads, used in their names
    /// @param sharedThreads the number of threads that one user can occupy; at least 1
    /// @param reservedThreads the number of further users whose first task starts without waiting
    public FairThreadPool(String name, int sharedThreads, int reservedThreads) {
        this.sharedThreads = sharedThreads;
        int threadCount = sharedThreads + reservedThreads;
        threads =
                new ThreadPoolExecutor(
                        threadCount,
                        threadCount,
                        IDLE_TIMEOUT_MS,
                        TimeUnit.MILLISECONDS,
                        new LinkedBlockingQueue<>(),
                        new NamedThreadFactory(name));
        threads.allowCoreThreadTimeOut(true);
    }

    /// Returns an executor whose tasks count towards the time of `owner`. It rejects no task, so
    /// the caller must limit their number.
    public Executor forOwner(ResourceOwner owner) {
        return forOwner(owner, Integer.MAX_VALUE);
    }

    /// Returns an executor that throws [RejectedExecutionException] while `owner` has `maxWaiting`
    /// tasks that have not started.
    public Executor forOwner(ResourceOwner owner, int maxWaiting) {
        return task -> {
            synchronized (this) {
                if (waitingCounts.heldBy(owner) >= maxWaiting) {
                    throw new RejectedExecutionException(
                            maxWaiting + " tasks of this user are waiting");
                }
                waitingCounts.add(owner, 1);
                waiting.add(owner, task);
                startWaitingTasks();
            }
        };
    }

    /// Like [#forOwner(ResourceOwner)], for a caller that waits for each task. If the pool is idle,
    /// the task runs on the caller's thread, which saves two context switches. It still counts as
    /// running in the pool.
    public Executor forWaitingOwner(ResourceOwner owner) {
        var queue = forOwner(owner);
        return task -> {
            var started = startIfIdle(owner, task);
            if (started == null) {
                queue.execute(task);
            } else {
                run(started);
            }
        };
    }

    private synchronized FairRequestQueue.@Nullable Request startIfIdle(
            ResourceOwner owner, Runnable task) {
        if (!running.isEmpty()) {
            return null;
        }
        running.add(owner.withoutClientId());
        waiting.add(owner, task);
        return waiting.removeNext();
    }

    @GuardedBy("this")
    private void startWaitingTasks() {
        while (running.size() < threads.getMaximumPoolSize()) {
            var next =
                    waiting.removeNextExcept(
                            running.size() < sharedThreads ? Set.of() : Set.copyOf(running));
            if (next == null) {
                return;
            }
            running.add(next.owner().withoutClientId());
            waitingCounts.add(next.owner(), -1);
            threads.execute(() -> run(next));
        }
    }

    private void run(FairRequestQueue.Request next) {
        long startNs = System.nanoTime();
        try {
            next.resume().run();
        } finally {
            synchronized (this) {
                waiting.charge(next.owner(), System.nanoTime() - startNs);
                waiting.resetIfEmpty();
                running.remove(next.owner().withoutClientId());
                startWaitingTasks();
            }
        }
    }
}
