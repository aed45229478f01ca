// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota.core;

/// A token bucket for enforcing a rate quota. Its balance may become negative, because the size of
/// a request is known only after the request was admitted. A negative balance is a *debt*, which is
/// paid off as the bucket refills.
///
/// Unused tokens accumulate for a limited time. Debt does not expire, so a client cannot evade the
/// quota by sending large requests. It can be reduced by changing the rate or by calling
/// [#limitDebt]. To keep the debt bounded, callers wait for [#delayMs] before they admit further
/// requests.
///
/// Amounts are called bytes, but may be in any unit. Not thread-safe. Times are monotonic
/// milliseconds.
public final class TokenBucket {

    /// The time for which unused rate accumulates by default.
    public static final long BURST_MS = 1_000;

    /// The longest delay that remains after a change of the rate.
    static final long MAX_CARRIED_DELAY_MS = 10_000;

    private static final long MAX_DEBT_MS = 30_000;
    private static final long MIN_MAX_DEBT_BYTES = 64 << 20;

    private final long burstMs;
    private double bytesPerMs;
    private double balanceBytes;
    private long updatedMs;

    /// Creates a full bucket.
    ///
    /// @param bytesPerSecond above 0
    public TokenBucket(double bytesPerSecond, long nowMs) {
        this(bytesPerSecond, BURST_MS, nowMs);
    }

    /// Creates a full bucket in which unused rate accumulates for `burstMs`.
    public TokenBucket(double bytesPerSecond, long burstMs, long nowMs) {
        this.burstMs = burstMs;
        bytesPerMs = bytesPerSecond / 1_000;
        balanceBytes = burstBytes();
        updatedMs = nowMs;
    }

    /// Changes the rate. The debt is reduced to [#MAX_CARRIED_DELAY_MS] of the new rate, because a
    /// small debt at a high rate could otherwise block the client for hours at a low one.
    public void setRate(double bytesPerSecond, long nowMs) {
        if (bytesPerSecond / 1_000 != bytesPerMs) {
            advance(nowMs);
            bytesPerMs = bytesPerSecond / 1_000;
            balanceBytes =
                    Math.clamp(balanceBytes, -bytesPerMs * MAX_CARRIED_DELAY_MS, burstBytes());
        }
    }

    /// Deducts bytes from the balance.
    public void charge(long bytes, long nowMs) {
        advance(nowMs);
        balanceBytes -= (double) bytes;
    }

    /// Forgives the debt that the rate would not pay off within `maxMs`.
    public void limitDebt(long maxMs) {
        balanceBytes = Math.max(balanceBytes, -bytesPerMs * maxMs);
    }

    /// Returns the time until the current debt is paid off: 0 without one, and at most
    /// `Integer.MAX_VALUE`.
    public long delayMs(long nowMs) {
        advance(nowMs);
        return balanceBytes >= 0 ? 0 : (int) Math.ceil(-balanceBytes / bytesPerMs);
    }

    /// Returns whether the debt has reached its limit, which is 30 seconds of the rate and at least
    /// 64 MiB. Only many concurrent requests can reach it.
    public boolean isAtDebtLimit(long nowMs) {
        advance(nowMs);
        return -balanceBytes >= Math.max(bytesPerMs * MAX_DEBT_MS, MIN_MAX_DEBT_BYTES);
    }

    /// Returns whether the bucket is indistinguishable from a new one.
    public boolean isFull(long nowMs) {
        advance(nowMs);
        return balanceBytes >= burstBytes();
    }

    private double burstBytes() {
        return bytesPerMs * burstMs;
    }

    private void advance(long nowMs) {
        if (nowMs > updatedMs) {
            balanceBytes =
                    Math.min(
                            burstBytes(), balanceBytes + (double) (nowMs - updatedMs) * bytesPerMs);
            updatedMs = nowMs;
        }
    }
}
