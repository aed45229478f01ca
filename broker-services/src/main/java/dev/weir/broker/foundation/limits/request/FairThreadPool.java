// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.NamedThreadFactory;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs CPU-intensive tasks of clients on a fixed number of threads. Users with waiting tasks get
/// equal time, however many tasks each has submitted. A running task is not interrupted.
///
/// If there are several threads, no user or address gets all of them. A user that submits short
/// tasks one at a time would otherwise wait for another user's long task before each of them.
///
/// Threads start on demand and end when they are idle, so an unused pool has none and need not be
/// closed.
///
/// Thread-safe.
public final class FairThreadPool {

    private static final long IDLE_TIMEOUT_MS = 1_000;

    private final ThreadPoolExecutor threads;

    @GuardedBy("this")
    private final FairRequestQueue waiting = new FairRequestQueue(RequestScheduler.SLICE_NS);

    @GuardedBy("this")
    private final Map<ResourceOwner, Integer> waitingCounts = new HashMap<>();

    /// The user or address of each running task.
    @GuardedBy("this")
    private final List<ResourceOwner> running = new ArrayList<>();

    /// The number of waiting tasks that were refused the last thread. Each finished task retries
    /// one.
    @GuardedBy("this")
    private int deferredTasks;

    /// @param name the purpose of the threads, used in their names
    /// @param threadCount at least 1
    public FairThreadPool(String name, int threadCount) {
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
                if (waitingCounts.getOrDefault(owner, 0) >= maxWaiting) {
                    throw new RejectedExecutionException(
                            maxWaiting + " tasks of this user are waiting");
                }
                waitingCounts.merge(owner, 1, Integer::sum);
                waiting.add(owner, task);
            }
            threads.execute(this::runNext);
        };
    }

    /// Returns the task whose turn it is, or null if the thread must stay free for other users.
    private synchronized FairRequestQueue.@Nullable Request takeNext() {
        boolean hasOneUserAllOtherThreads =
                !running.isEmpty()
                        && Collections.frequency(running, running.getFirst())
                                == threads.getMaximumPoolSize() - 1;
        var next =
                hasOneUserAllOtherThreads
                        ? waiting.removeNextExcept(running.getFirst())
                        : waiting.removeNext();
        if (next == null) {
            deferredTasks++;
            return null;
        }
        running.add(next.owner().withoutClientId());
        waitingCounts.computeIfPresent(next.owner(), (_, count) -> count == 1 ? null : count - 1);
        return next;
    }

    private void runNext() {
        var next = takeNext();
        if (next == null) {
            return;
        }
        long startNs = System.nanoTime();
        try {
            next.resume().run();
        } finally {
            synchronized (this) {
                waiting.charge(next.owner(), System.nanoTime() - startNs);
                waiting.resetIfEmpty();
                running.remove(next.owner().withoutClientId());
                if (deferredTasks > 0) {
                    deferredTasks--;
                    threads.execute(this::runNext);
                }
            }
        }
    }
}
