// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.replica.core.CatchUpPriority;
import dev.weir.replica.core.CatchUpRateLimiter;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Limits one direction of a node's catch-up traffic, across all partitions and data directories.
/// Adds locking and a timer to [CatchUpRateLimiter]. The timer runs only while a session is
/// waiting. A new throttle is unlimited.
///
/// Thread-safe; never blocks.
public final class CatchUpThrottle {
    private final LongSupplier clockNs;
    private final Timer timer;

    // All guarded by this.
    private final CatchUpRateLimiter limiter = new CatchUpRateLimiter();
    private final Map<CatchUpRateLimiter.Account, Runnable> listeners = new HashMap<>();
    private long transferredBytes;

    /// The time of the earliest pending timer task, if it is known.
    private OptionalLong wakeAtNs = OptionalLong.empty();

    /// Runs a brief task once after a delay, never on the calling thread.
    @FunctionalInterface
    public interface Timer {
        void schedule(long delayNs, Runnable task);
    }

    /// Creates a throttle with the system clock and the JVM's shared timer.
    public CatchUpThrottle() {
        this(
                System::nanoTime,
                (delayNs, task) ->
                        CompletableFuture.delayedExecutor(
                                        delayNs, TimeUnit.NANOSECONDS, Runnable::run)
                                .execute(task));
    }

    /// @param clockNs a monotonic clock, in nanoseconds
    public CatchUpThrottle(LongSupplier clockNs, Timer timer) {
        this.clockNs = clockNs;
        this.timer = timer;
    }

    /// Sets the limit, also for the sessions that are running or waiting.
    ///
    /// @param bytesPerSecond at least 1, or [CatchUpRateLimiter#UNLIMITED]
    public void setRate(long bytesPerSecond) {
        update(() -> limiter.setRate(bytesPerSecond, clockNs.getAsLong()));
    }

    public synchronized long bytesPerSecond() {
        return limiter.bytesPerSecond();
    }

    /// Returns the total number of bytes that have counted toward the limit.
    public synchronized long transferredBytes() {
        return transferredBytes;
    }

    /// Registers a replication session. The caller must close the result when the session ends.
    ///
    /// @param onGranted runs after each grant, on any thread; must not block
    public synchronized Share open(CatchUpPriority priority, Runnable onGranted) {
        var account = limiter.open(priority);
        listeners.put(account, onGranted);
        return new Share(account);
    }

    /// Changes the limiter, and then makes the grants that are due.
    private void update(Runnable change) {
        List<Runnable> granted;
        synchronized (this) {
            change.run();
            long nowNs = clockNs.getAsLong();
            granted = limiter.grant(nowNs).stream().map(listeners::get).toList();
            limiter.delayNs().ifPresent(delayNs -> wakeAfter(delayNs, nowNs));
        }
        granted.forEach(Runnable::run);
    }

    private void wakeAfter(long delayNs, long nowNs) {
        if (wakeAtNs.isPresent() && wakeAtNs.getAsLong() - nowNs <= delayNs) {
            return;
        }
        var due = OptionalLong.of(nowNs + delayNs);
        wakeAtNs = due;
        timer.schedule(delayNs, () -> update(() -> onTimer(due)));
    }

    private void onTimer(OptionalLong due) {
        if (wakeAtNs.equals(due)) {
            wakeAtNs = OptionalLong.empty();
        }
    }

    /// One replication session's share of the limit. See the methods of the same names in
    /// [CatchUpRateLimiter]. Must not be used after [#close].
    public final class Share {
        private final CatchUpRateLimiter.Account account;

        private Share(CatchUpRateLimiter.Account account) {
            this.account = account;
        }

        public long availableBytes() {
            synchronized (CatchUpThrottle.this) {
                return limiter.availableBytes(account);
            }
        }

        /// Requests a grant unless that would leave the session more than `grants` unspent ones.
        public void requestUpTo(int grants) {
            update(
                    () -> {
                        if (limiter.availableBytes(account)
                                <= (grants - 1) * limiter.grantBytes()) {
                            limiter.request(account);
                        }
                    });
        }

        public void setPriority(CatchUpPriority priority) {
            update(() -> limiter.setPriority(account, priority));
        }

        public void spend(long bytes) {
            update(
                    () -> {
                        transferredBytes += bytes;
                        limiter.spend(account, bytes, clockNs.getAsLong());
                    });
        }

        public void close() {
            update(
                    () -> {
                        limiter.close(account);
                        listeners.remove(account);
                    });
        }
    }
}
