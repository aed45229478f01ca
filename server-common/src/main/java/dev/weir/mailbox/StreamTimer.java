// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import dev.weir.time.Scheduler;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// A single-threaded timer that a node shares for the timeouts of its streams and pending requests.
/// Tasks must be short: they only enqueue an event or close a stream.
///
/// Thread-safe.
public final class StreamTimer implements Scheduler, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StreamTimer.class);

    private final ScheduledThreadPoolExecutor executor;

    public StreamTimer() {
        executor = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("stream-timer"));
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /// Runs a task once after `delay`, unless it is cancelled. Pending tasks do not run after
    /// [#close].
    @Override
    public Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
        return executor.schedule(() -> runLogged(task), delay, unit);
    }

    /// Runs a task and logs its failure, which the executor would only store in a future that is
    /// never read.
    private static void runLogged(Runnable task) {
        try {
            task.run();
        } catch (RejectedExecutionException closing) {
            LOG.debug("A timer task was rejected because the node is shutting down", closing);
        } catch (RuntimeException | Error e) {
            LOG.error("A timer task of a stream or request failed", e);
        }
    }

    @Override
    public void close() {
        executor.shutdown();
    }
}
