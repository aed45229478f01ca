// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.mailbox.StreamTimer;

import java.util.function.BooleanSupplier;

/// Ends a stream that is silent for too long.
///
/// **Threading:** any thread.
public final class StreamIdleTimeout {

    private final StreamTimer timers;
    private final long idleMs;
    private final BooleanSupplier mayBeIdle;
    private final Runnable onIdle;
    private volatile long lastActiveMs = StreamTimer.nowMs();
    private volatile boolean closed;

    /// @param idleMs silence that is too long
    /// @param mayBeIdle whether the silence is the other side's: nothing is owed to it
    /// @param onIdle ends the stream; called at most once
    public StreamIdleTimeout(
            StreamTimer timers, long idleMs, BooleanSupplier mayBeIdle, Runnable onIdle) {
        this.timers = timers;
        this.idleMs = idleMs;
        this.mayBeIdle = mayBeIdle;
        this.onIdle = onIdle;
    }

    public void start() {
        schedule(idleMs);
    }

    /// Something happened.
    public void touch() {
        lastActiveMs = StreamTimer.nowMs();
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
        long remainingMs = lastActiveMs + idleMs - StreamTimer.nowMs();
        if (remainingMs <= 0) {
            closed = true;
            onIdle.run();
        } else {
            schedule(remainingMs);
        }
    }
}
