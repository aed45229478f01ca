// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.throttle;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.CatchUpRateLimiter;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Limits the rate at which a node either sends or receives records for replicas outside the ISR,
/// across all partitions and data directories. It adds locking and a timer to [CatchUpRateLimiter].
/// The timer runs only while a replica is waiting. A new throttle is unlimited.
///
/// Thread-safe; never blocks.
public final class CatchUpThrottle {
    private final Clock clock;
    private final Scheduler timer;

    @GuardedBy("this")
    private final State state = new State();

    /// The mutable state, which [#update] passes to each change.
    private static final class State {
        final CatchUpRateLimiter limiter = new CatchUpRateLimiter();
        final Map<CatchUpRateLimiter.Account, Runnable> listeners = new HashMap<>();
        long transferredBytes;

        /// The time of the earliest pending timer task, if it is known.
        OptionalLong wakeAtNs = OptionalLong.empty();

        void onTimer(OptionalLong due) {
            if (wakeAtNs.equals(due)) {
                wakeAtNs = OptionalLong.empty();
            }
        }
    }

    /// Creates a throttle with the system clock and the JVM's shared timer.
    public CatchUpThrottle() {
        this(
                Clock.SYSTEM,
                (delay, unit, task) ->
                        CompletableFuture.runAsync(
                                task,
                                CompletableFuture.delayedExecutor(delay, unit, Runnable::run)));
    }

    public CatchUpThrottle(Clock clock, Scheduler timer) {
        this.clock = clock;
        this.timer = timer;
    }

    /// Sets the limit, also for the sessions that are running or waiting.
    ///
    /// @param bytesPerSecond at least 1, or [CatchUpRateLimiter#UNLIMITED]
    public void setRate(long bytesPerSecond) {
        update(locked -> locked.limiter.setRate(bytesPerSecond, clock.monotonicNs()));
    }

    public synchronized long bytesPerSecond() {
        return state.limiter.bytesPerSecond();
    }

    /// Returns the total number of bytes that have counted toward the limit.
    public synchronized long transferredBytes() {
        return state.transferredBytes;
    }

    /// Registers a replication session. The caller must close the result when the session ends.
    ///
    /// @param onGranted runs after each grant, on any thread; must not block
    public synchronized Share open(CatchUpPriority priority, Runnable onGranted) {
        var account = state.limiter.open(priority);
        state.listeners.put(account, onGranted);
        return new Share(account);
    }

    /// Changes the limiter, and then makes the grants that are due.
    private void update(Consumer<State> change) {
        List<Runnable> granted;
        synchronized (this) {
            change.accept(state);
            long nowNs = clock.monotonicNs();
            var listeners = state.listeners;
            granted = state.limiter.grant(nowNs).stream().map(listeners::get).toList();
            var delayNs = state.limiter.delayNs();
            if (delayNs.isPresent()) {
                wakeAfter(delayNs.getAsLong(), nowNs);
            }
        }
        granted.forEach(Runnable::run);
    }

    @GuardedBy("this")
    private void wakeAfter(long delayNs, long nowNs) {
        if (state.wakeAtNs.isPresent() && state.wakeAtNs.getAsLong() - nowNs <= delayNs) {
            return;
        }
        var due = OptionalLong.of(nowNs + delayNs);
        state.wakeAtNs = due;
        var _ =
                timer.schedule(
                        delayNs, TimeUnit.NANOSECONDS, () -> update(locked -> locked.onTimer(due)));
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
                return state.limiter.availableBytes(account);
            }
        }

        /// Requests a grant unless that would leave the session more than `grants` unspent ones.
        public void requestUpTo(int grants) {
            update(
                    locked -> {
                        var limiter = locked.limiter;
                        if (limiter.availableBytes(account)
                                <= (grants - 1) * limiter.grantBytes()) {
                            limiter.request(account);
                        }
                    });
        }

        public void setPriority(CatchUpPriority priority) {
            update(locked -> locked.limiter.setPriority(account, priority));
        }

        public void spend(long bytes) {
            update(
                    locked -> {
                        locked.transferredBytes += bytes;
                        locked.limiter.spend(account, bytes, clock.monotonicNs());
                    });
        }

        public void close() {
            update(
                    locked -> {
                        locked.limiter.close(account);
                        locked.listeners.remove(account);
                    });
        }
    }
}
