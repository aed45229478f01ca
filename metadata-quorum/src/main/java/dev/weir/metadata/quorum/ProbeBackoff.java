// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

/// Exponential backoff for attempts to contact an address that does not respond. The delay starts
/// at one second and doubles after each failure, up to one minute. Callers pass times from a
/// monotonic clock. Thread-safe.
final class ProbeBackoff {
    private static final long MIN_DELAY_MS = 1_000;
    private static final long MAX_DELAY_MS = 60_000;

    private long delayMs;
    private long failedAtMs;

    synchronized boolean isDue(long nowMs) {
        return delayMs == 0 || nowMs - failedAtMs >= delayMs;
    }

    /// Records a failed probe, and returns whether it is the first one.
    synchronized boolean onFailure(long nowMs) {
        boolean isFirst = delayMs == 0;
        delayMs = Math.clamp(2 * delayMs, MIN_DELAY_MS, MAX_DELAY_MS);
        failedAtMs = nowMs;
        return isFirst;
    }
}
