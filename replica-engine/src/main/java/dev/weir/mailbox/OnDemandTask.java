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

/// Work in rounds, as of a [PeriodicTask], as long as there is something to work on: a node on
/// which nothing happens wakes for nothing.
///
/// **Threading:** any thread; one round at a time.
public final class OnDemandTask {

    private static final Logger LOG = LoggerFactory.getLogger(OnDemandTask.class);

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

    /// Rests until it is woken.
    ///
    /// @param executor where it runs
    /// @param periodMs before the first round after a rest, and between two rounds
    /// @param name what it does, for people
    /// @param hasWork whether another round is needed; any thread
    public OnDemandTask(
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

    /// Told after there is something to work on.
    public void wake() {
        if (state.compareAndSet(State.IDLE, State.SCHEDULED)) {
            schedule();
        }
    }

    /// No other round begins, and none is waited for. Idempotent.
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
            LOG.debug("No more rounds, the threads end: {}", name, closing);
        }
    }

    private void run() {
        if (state.get() == State.STOPPED) {
            return;
        }
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A round failed: {}", name, e);
        }
        if (hasWork.getAsBoolean()) {
            schedule();
        } else if (state.compareAndSet(State.SCHEDULED, State.IDLE) && hasWork.getAsBoolean()) {
            // It came after the first look, and found this planned.
            wake();
        }
    }
}
