// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/// Runs a task periodically, like [PeriodicTask], but only while it has work to do, so that an idle
/// node does not wake up needlessly.
///
/// Thread-safe. Runs never overlap.
public final class IdleAwarePeriodicTask {

    private static final Logger LOG = LoggerFactory.getLogger(IdleAwarePeriodicTask.class);

    private enum State {
        IDLE,
        SCHEDULED,
        STOPPED
    }

    private final ScheduledExecutorService executor;
    private final long periodMs;
    private final String name;
    private final BooleanSupplier hasWork;
    private final Runnable task;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private volatile @Nullable Future<?> next;

    /// Creates a task that is idle until [#wake] is called.
    ///
    /// @param periodMs the delay before the first run after waking, and between runs
    /// @param name describes the task in log messages
    /// @param hasWork returns whether another run is needed; must be thread-safe
    public IdleAwarePeriodicTask(
            ScheduledExecutorService executor,
            long periodMs,
            String name,
            BooleanSupplier hasWork,
            Runnable task) {
        this.executor = executor;
        this.periodMs = periodMs;
        this.name = name;
        this.hasWork = hasWork;
        this.task = task;
    }

    /// Schedules a run if the task is idle. Call it after making work available.
    public void wake() {
        if (state.compareAndSet(State.IDLE, State.SCHEDULED)) {
            schedule();
        }
    }

    /// Prevents further runs, without waiting for the current one. Idempotent.
    public void stop() {
        state.set(State.STOPPED);
        cancel(next);
    }

    private static void cancel(@Nullable Future<?> scheduled) {
        if (scheduled != null) {
            scheduled.cancel(false);
        }
    }

    private void schedule() {
        try {
            var scheduled = executor.schedule(this::run, periodMs, TimeUnit.MILLISECONDS);
            next = scheduled;
            if (state.get() == State.STOPPED) {
                cancel(scheduled);
            }
        } catch (RejectedExecutionException closing) {
            LOG.debug(
                    "Stopped background task '{}' because its executor is shutting down",
                    name,
                    closing);
        }
    }

    private void run() {
        if (state.get() == State.STOPPED) {
            return;
        }
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A run of background task '{}' failed", name, e);
        }
        if (hasWork.getAsBoolean()) {
            schedule();
        } else if (state.compareAndSet(State.SCHEDULED, State.IDLE) && hasWork.getAsBoolean()) {
            // Work arrived after the first check, while the state was still SCHEDULED, so its
            // wake() had no effect.
            wake();
        }
    }
}
