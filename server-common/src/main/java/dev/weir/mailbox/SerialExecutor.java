// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Runs tasks one at a time and in order on an underlying executor, so that state that only these
/// tasks access needs no lock. Used for the events of one stream or call.
///
/// Thread-safe. The queue is unbounded, so callers must limit it: a stream has at most one inbound
/// message, one readiness event and one result per subscription in flight.
public final class SerialExecutor {

    private final Executor executor;
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private boolean running;

    /// @param executor runs the tasks; with `Runnable::run`, the thread that submits a task to the
    ///   idle queue drains it
    public SerialExecutor(Executor executor) {
        this.executor = executor;
    }

    /// Runs a task after all earlier ones. A task submitted from within another task runs after it,
    /// never nested.
    ///
    /// @throws RejectedExecutionException if the underlying executor rejects the work; the task
    ///   will not run. Tasks that other threads submitted during the rejected call stay queued
    ///   until the next call, so if the executor can reject work, submit from one thread at a time.
    public void run(Runnable event) {
        synchronized (queue) {
            queue.add(event);
            if (running) {
                return;
            }
            running = true;
        }
        try {
            executor.execute(this::drain);
        } catch (RejectedExecutionException full) {
            synchronized (queue) {
                running = false;
                queue.remove(event);
            }
            throw full;
        }
    }

    /// Returns whether no task is running or scheduled.
    public boolean isIdle() {
        synchronized (queue) {
            return !running;
        }
    }

    private void drain() {
        boolean finished = false;
        try {
            for (var next = next(); next != null; next = next()) {
                next.run();
            }
            finished = true;
        } finally {
            if (!finished) {
                synchronized (queue) {
                    running = false;
                }
            }
        }
    }

    private @Nullable Runnable next() {
        synchronized (queue) {
            var next = queue.poll();
            running = next != null;
            return next;
        }
    }
}
