// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Runs a task repeatedly with a fixed delay, and logs its failures. A plain executor would
/// silently cancel a periodic task that throws; this one continues with the next run.
public final class PeriodicTask {

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final String name;
    private final Runnable action;
    private final Consumer<Throwable> onFailure;

    private PeriodicTask(String name, Runnable action, Consumer<Throwable> onFailure) {
        this.name = name;
        this.action = action;
        this.onFailure = onFailure;
    }

    /// Schedules `action`, with its first run after `periodMs`. Runs never overlap.
    ///
    /// @param periodMs the delay between the end of one run and the start of the next
    /// @param name describes the task in log messages
    /// @return a future that cancels the task
    public static ScheduledFuture<?> start(
            ScheduledExecutorService executor, long periodMs, String name, Runnable action) {
        return start(executor, periodMs, name, action, _ -> {});
    }

    /// Schedules `action`, with its first run after `periodMs` and a callback for failures.
    ///
    /// @param onFailure called after a failed run, to stop whatever depends on that run
    /// @return a future that cancels the task
    public static ScheduledFuture<?> start(
            ScheduledExecutorService executor,
            long periodMs,
            String name,
            Runnable action,
            Consumer<Throwable> onFailure) {
        var task = new PeriodicTask(name, action, onFailure);
        return executor.scheduleWithFixedDelay(
                task::run, periodMs, periodMs, TimeUnit.MILLISECONDS);
    }

    private void run() {
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A run of periodic task '{}' failed", name, e);
            notifyFailure(e);
        }
    }

    private void notifyFailure(Throwable failure) {
        try {
            onFailure.accept(failure);
        } catch (RuntimeException | Error e) {
            LOG.error("The failure handler of periodic task '{}' threw an exception", name, e);
        }
    }
}
