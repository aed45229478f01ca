// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.NamedThreadFactory;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs CPU-intensive tasks of clients on a fixed number of threads. Users with waiting tasks get
/// equal time, however many tasks each has submitted. A running task is not interrupted.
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

    private void runNext() {
        FairRequestQueue.Request next;
        synchronized (this) {
            next = waiting.removeNext();
            waitingCounts.computeIfPresent(
                    next.owner(), (_, count) -> count == 1 ? null : count - 1);
        }
        long startNs = System.nanoTime();
        try {
            next.resume().run();
        } finally {
            synchronized (this) {
                waiting.charge(next.owner(), System.nanoTime() - startNs);
                waiting.resetIfEmpty();
            }
        }
    }
}
