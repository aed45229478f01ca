// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;

/// A token bucket that divides a throttled byte rate among the replicas that are catching up. A
/// *session* is the replication of one partition to one follower.
///
/// Sessions queue for *grants*, each of which permits a number of bytes. A grant covers the bytes
/// that the rate allows in [#GRANT_NS], so that data flows in small, evenly spaced pieces. Sessions
/// of a higher [CatchUpPriority] are served first, and those of equal priority get equal numbers of
/// bytes (start-time fair queueing). Batches cannot be split, so a session may spend more than it
/// was granted; the excess delays the next grant to any session.
///
/// Not thread-safe. All times are monotonic nanoseconds.
public final class CatchUpRateLimiter {
    /// The rate that disables the limit.
    public static final long UNLIMITED = Long.MAX_VALUE;

    /// The largest grant, which is also the usual size of a push.
    private static final long MAX_GRANT_BYTES = 256 << 10;

    private static final long GRANT_NS = 5_000_000;

    /// The time for which unused rate is saved. It makes up for late timers, and bounds bursts.
    private static final long BURST_NS = 25_000_000;

    private static final double NS_PER_SECOND = 1e9;

    private final TreeSet<Account> waiting =
            new TreeSet<>(
                    Comparator.<Account, CatchUpPriority>comparing(account -> account.priority)
                            .thenComparingLong(account -> account.servedBytes)
                            .thenComparingLong(account -> account.id));

    private long bytesPerSecond = UNLIMITED;

    /// Negative while earlier grants and excess bytes are being paid off.
    private double tokens;

    private long refilledNs;

    /// The highest `servedBytes` at which a grant began. Sessions that join the queue start here,
    /// so that time spent idle earns no advantage.
    private long virtualBytes;

    private long lastAccountId;

    /// The state of one session. Only its limiter may change it.
    public static final class Account {
        private final long id;
        private CatchUpPriority priority;
        private long servedBytes;
        private long unspentBytes;

        private Account(long id, CatchUpPriority priority) {
            this.id = id;
            this.priority = priority;
        }
    }

    /// Creates the account of a new session, with nothing granted.
    public Account open(CatchUpPriority priority) {
        return new Account(++lastAccountId, priority);
    }

    public long bytesPerSecond() {
        return bytesPerSecond;
    }

    /// Sets the rate, which must be positive. A change cancels any debt, which a much lower rate
    /// would take too long to pay off.
    public void setRate(long newBytesPerSecond, long nowNs) {
        if (newBytesPerSecond < 1) {
            throw new IllegalArgumentException(
                    "the rate must be at least 1 byte per second, but is " + newBytesPerSecond);
        }
        if (newBytesPerSecond != bytesPerSecond) {
            bytesPerSecond = newBytesPerSecond;
            tokens = 0;
            refilledNs = nowNs;
        }
    }

    /// Returns the size of one grant at the current rate.
    public long grantBytes() {
        return Math.clamp((long) bytesIn(GRANT_NS), 1, MAX_GRANT_BYTES);
    }

    /// Returns the bytes that were granted to a session and not yet spent, or [#UNLIMITED].
    public long availableBytes(Account account) {
        return bytesPerSecond == UNLIMITED ? UNLIMITED : account.unspentBytes;
    }

    /// Queues a session for one grant, unless it is queued already.
    public void request(Account account) {
        if (!waiting.contains(account)) {
            account.servedBytes = Math.max(account.servedBytes, virtualBytes);
            waiting.add(account);
        }
    }

    public void setPriority(Account account, CatchUpPriority priority) {
        reorder(account, () -> account.priority = priority);
    }

    /// Records bytes that a session has transferred.
    public void spend(Account account, long bytes, long nowNs) {
        long excessBytes = Math.max(0, bytes - account.unspentBytes);
        account.unspentBytes -= bytes - excessBytes;
        if (excessBytes > 0 && bytesPerSecond != UNLIMITED) {
            refill(nowNs);
            tokens -= excessBytes;
            reorder(account, () -> account.servedBytes += excessBytes);
        }
    }

    /// Ends a session, and makes its unspent bytes available to the others.
    public void close(Account account) {
        waiting.remove(account);
        tokens += account.unspentBytes;
        account.unspentBytes = 0;
    }

    /// Makes the grants that are due, and returns their sessions, which are no longer queued.
    public List<Account> grant(long nowNs) {
        refill(nowNs);
        var granted = new ArrayList<Account>();
        while (!waiting.isEmpty() && (tokens >= 0 || bytesPerSecond == UNLIMITED)) {
            var account = waiting.removeFirst();
            if (bytesPerSecond != UNLIMITED) {
                long bytes = grantBytes();
                tokens -= bytes;
                virtualBytes = Math.max(virtualBytes, account.servedBytes);
                account.servedBytes += bytes;
                account.unspentBytes += bytes;
            }
            granted.add(account);
        }
        return granted;
    }

    /// Returns the time from the last [#grant] until the next grant is due, or empty if no session
    /// is waiting.
    public OptionalLong delayNs() {
        return waiting.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(
                        (long) Math.ceil(Math.max(0, -tokens) * NS_PER_SECOND / bytesPerSecond));
    }

    private void refill(long nowNs) {
        tokens = Math.min(tokens + bytesIn(nowNs - refilledNs), bytesIn(BURST_NS));
        refilledNs = nowNs;
    }

    private double bytesIn(long durationNs) {
        return bytesPerSecond * (durationNs / NS_PER_SECOND);
    }

    /// Changes a value that determines the session's position in the queue.
    private void reorder(Account account, Runnable change) {
        boolean isWaiting = waiting.remove(account);
        change.run();
        if (isWaiting) {
            waiting.add(account);
        }
    }
}
