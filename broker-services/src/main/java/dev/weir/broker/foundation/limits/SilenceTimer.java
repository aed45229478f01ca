// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/// Runs a callback when the client of a stream has sent nothing for a given time.
///
/// A node also receives nothing while it is paused, or while it leaves the client's requests unread
/// because of a quota or a lack of memory. The client must not be blamed for that. The timer
/// therefore checks several times per timeout. A request that is waiting at a check counts as
/// activity, and the time before a check that runs much too late does not count as silence.
///
/// Thread-safe. The callback runs on the scheduler's thread, outside the lock.
public final class SilenceTimer {

    private static final int MIN_CHECKS = 3;
    private static final long MAX_CHECK_INTERVAL_MS = 5_000;

    /// A check that is later than this shows that the node was paused.
    private static final long MAX_LATENESS_MS = 500;

    private final Clock clock;
    private final Scheduler scheduler;
    private final BooleanSupplier hasPendingRequest;

    /// Null while the timer is not running.
    private @Nullable Runnable onTimeout;

    private long timeoutMs;
    private long silentSinceMs;
    private @Nullable Future<?> nextCheck;

    /// Identifies `nextCheck`, because a cancelled check may already have started.
    private long checkId;

    private boolean isClosed;

    /// Creates a timer that is not running.
    ///
    /// @param scheduler should use the thread that reads the stream, so that its delays are noticed
    /// @param hasPendingRequest returns whether a request is arriving or waits to be read; called
    ///   on the scheduler's thread
    public SilenceTimer(Clock clock, Scheduler scheduler, BooleanSupplier hasPendingRequest) {
        this.clock = clock;
        this.scheduler = scheduler;
        this.hasPendingRequest = hasPendingRequest;
    }

    /// Starts to measure from now, and replaces any earlier timeout. Does nothing after [#close].
    public synchronized void start(long newTimeoutMs, Runnable callback) {
        if (isClosed) {
            return;
        }
        if (newTimeoutMs != timeoutMs) {
            cancelCheck();
        }
        timeoutMs = newTimeoutMs;
        onTimeout = callback;
        touch();
        if (nextCheck == null) {
            scheduleCheck(silentSinceMs);
        }
    }

    /// Records a request from the client, which restarts a running timeout.
    public synchronized void touch() {
        if (onTimeout != null) {
            silentSinceMs = clock.monotonicMs();
        }
    }

    /// Stops measuring until the next [#start]. The next check stays scheduled, so that frequent
    /// starts and stops are cheap.
    public synchronized void stop() {
        onTimeout = null;
    }

    /// Stops the timer permanently. Idempotent.
    public synchronized void close() {
        isClosed = true;
        stop();
        cancelCheck();
    }

    private void cancelCheck() {
        if (nextCheck != null) {
            nextCheck.cancel(false);
            nextCheck = null;
        }
    }

    private void scheduleCheck(long nowMs) {
        long intervalMs = Math.clamp(timeoutMs / MIN_CHECKS, 1, MAX_CHECK_INTERVAL_MS);
        long delayMs = Math.min(intervalMs, silentSinceMs + timeoutMs - nowMs);
        long id = ++checkId;
        nextCheck = scheduler.schedule(delayMs, () -> check(id, nowMs, delayMs));
    }

    private void check(long id, long scheduledAtMs, long delayMs) {
        boolean isActive = hasPendingRequest.getAsBoolean();
        Runnable callback;
        synchronized (this) {
            if (id != checkId) {
                return;
            }
            nextCheck = null;
            callback = onTimeout;
            if (callback == null) {
                return;
            }
            long nowMs = clock.monotonicMs();
            long elapsedMs = nowMs - scheduledAtMs;
            if (isActive) {
                silentSinceMs = nowMs;
            } else if (elapsedMs - delayMs > MAX_LATENESS_MS) {
                silentSinceMs = Math.min(nowMs, silentSinceMs + elapsedMs);
            }
            if (nowMs - silentSinceMs < timeoutMs) {
                scheduleCheck(nowMs);
                return;
            }
            close();
        }
        callback.run();
    }
}
