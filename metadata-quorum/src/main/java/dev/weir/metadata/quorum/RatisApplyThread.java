// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Works around two problems of the thread on which Apache Ratis, the Raft library, applies log
/// entries. It uses reflection, because Ratis has no API for either fix.
///
/// - The idle thread polls every 100 ms. This class lets it sleep until an entry is committed.
/// - A shutdown hangs if the thread fails during it. A failed thread normally stops itself by
///   closing the Raft server (a *division* in Ratis), but that call does nothing if the server is
///   already closing. The thread then spins forever, and the storage stays locked. This class
///   detects the failure and stops the thread.
///
/// Thread-safe.
final class RatisApplyThread {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final Object updater;
    private final Thread thread;

    /// @param division a division that has been started
    RatisApplyThread(RaftServer.Division division) {
        updater = call(read(division, "state"), "getStateMachineUpdater");
        thread = (Thread) read(updater, "updater");
        replaceSignal();
    }

    private void replaceSignal() {
        try {
            var field = updater.getClass().getDeclaredField("awaitForSignal");
            field.setAccessible(true);
            var previous = (AwaitForSignal) field.get(updater);
            field.set(updater, new CommitSignal());
            previous.signal();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "failed to replace the field awaitForSignal of Ratis", e);
        }
    }

    /// Returns whether the thread sleeps until it is signalled.
    boolean isIdle() {
        return read(updater, "awaitForSignal") instanceof CommitSignal signal
                && signal.isIdle
                && signal.signals.hasQueuedThreads();
    }

    /// Ratis loses a signal that arrives just before the thread waits, and therefore waits for only
    /// 100 ms at a time. This signal is never lost, so a commit is applied at once, and an idle
    /// thread can sleep.
    private static final class CommitSignal extends AwaitForSignal {
        private static final long IDLE_WAIT_MS = 5_000;

        private final Semaphore signals = new Semaphore(0);

        /// The first wait is short, because another thread may still use the replaced signal.
        private volatile boolean isIdle;

        CommitSignal() {
            super("commit");
        }

        @Override
        public boolean await(long time, TimeUnit unit) throws InterruptedException {
            boolean isSignalled =
                    signals.tryAcquire(
                            isIdle ? IDLE_WAIT_MS : unit.toMillis(time), TimeUnit.MILLISECONDS);
            isIdle = signals.drainPermits() == 0 && !isSignalled;
            return !isIdle;
        }

        @Override
        public void signal() {
            signals.release();
        }
    }

    /// Blocks until the thread has ended, and stops it if it has failed. The division must be
    /// closing, or be about to.
    void awaitEnd() throws InterruptedException {
        while (!thread.join(POLL_INTERVAL)) {
            if (read(updater, "state").toString().equals("EXCEPTION")) {
                // This is what a close does that begins after the failure.
                var _ = call(updater, "stopAndJoin");
            }
        }
    }

    private static Object read(Object owner, String name) {
        try {
            var field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to read the field " + name + " of Ratis", e);
        }
    }

    private static Object call(Object owner, String name) {
        try {
            var method = owner.getClass().getDeclaredMethod(name);
            method.setAccessible(true);
            return method.invoke(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("failed to call the method " + name + " of Ratis", e);
        }
    }
}
