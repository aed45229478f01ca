// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import org.apache.ratis.util.AwaitForSignal;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Wakes a log appender when there is a new entry or a response. The appender looks for work and
/// then waits, and Ratis 3.3.0 loses a signal between the two steps, so that the work waits for the
/// next heartbeat. This class remembers such a signal, so that the next wait returns at once.
///
/// Thread-safe, for one waiting thread.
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
