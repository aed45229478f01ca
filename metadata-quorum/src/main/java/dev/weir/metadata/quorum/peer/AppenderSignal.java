// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.util.AwaitForSignal;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Wakes a log appender, the Raft leader's thread that replicates to one follower, when there is a
/// new log entry or a response.
///
/// The appender checks for work and then waits. The Raft library (Ratis 3.3.0) loses a signal that
/// arrives between these two steps, which delays the work until the next heartbeat. This class
/// remembers the signal, so that the next wait returns at once.
///
/// No test can cause this race in a running appender, so the signal is tested only on its own.
///
/// Thread-safe, but only one thread may wait.
final class AppenderSignal extends AwaitForSignal {
    private final Semaphore signals = new Semaphore(0);

    AppenderSignal() {
        super("appender");
    }

    @Override
    public void await() throws InterruptedException {
        signals.acquire();
        var _ = signals.drainPermits();
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean isSignalled = signals.tryAcquire(time, unit);
        return signals.drainPermits() > 0 || isSignalled;
    }

    @Override
    public void signal() {
        signals.release();
    }
}
