// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.function.BooleanSupplier;

/// Runs a callback that closes a stream once the stream has been inactive for a given time.
///
/// Thread-safe.
public final class StreamIdleTimeout {

    private final Scheduler timers;
    private final long idleMs;
    private final BooleanSupplier mayBeIdle;
    private final Runnable onIdle;
    private volatile long lastActiveMs = Clock.SYSTEM.monotonicMs();
    private volatile boolean closed;

    /// Creates a timeout, which is inactive until [#start].
    ///
    /// @param mayBeIdle returns false while the server still owes the client a response, which
    ///   restarts the timeout
    /// @param onIdle closes the stream; called at most once
    public StreamIdleTimeout(
            Scheduler timers, long idleMs, BooleanSupplier mayBeIdle, Runnable onIdle) {
        this.timers = timers;
        this.idleMs = idleMs;
        this.mayBeIdle = mayBeIdle;
        this.onIdle = onIdle;
    }

    public void start() {
        schedule(idleMs);
    }

    /// Records activity, which restarts the timeout.
    public void touch() {
        lastActiveMs = Clock.SYSTEM.monotonicMs();
    }

    public void close() {
        closed = true;
    }

    private void schedule(long delayMs) {
        var _ = timers.schedule(delayMs, this::check);
    }

    private void check() {
        if (closed) {
            return;
        }
        if (!mayBeIdle.getAsBoolean()) {
            touch();
        }
        long remainingMs = lastActiveMs + idleMs - Clock.SYSTEM.monotonicMs();
        if (remainingMs <= 0) {
            closed = true;
            onIdle.run();
        } else {
            schedule(remainingMs);
        }
    }
}
