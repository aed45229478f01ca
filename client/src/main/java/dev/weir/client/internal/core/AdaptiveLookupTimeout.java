// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

/// Computes the timeout of short metadata calls. It starts at one second, so that the client fails
/// over quickly from a hung node, and grows while all nodes are slower than that. One fast response
/// resets it.
///
/// Not thread-safe. Times are monotonic nanoseconds.
public final class AdaptiveLookupTimeout {

    static final long MIN_NS = 1_000_000_000L;
    static final long MAX_NS = 16 * MIN_NS;

    /// Observations older than this are ignored.
    static final long OBSERVATION_TTL_NS = 2 * MAX_NS;

    private long timeoutNs = MIN_NS;
    private long updatedAtNs;
    private boolean isFailing;
    private long failingSinceNs;

    /// Returns the timeout for a call that starts now.
    public long timeoutNs(long nowNs) {
        return isCurrent(nowNs) ? timeoutNs : MIN_NS;
    }

    /// Records that a node responded after `latencyNs`.
    public void onResponse(long latencyNs, long nowNs) {
        isFailing = false;
        update(2 * latencyNs, nowNs);
    }

    /// Records that a call timed out. The timeout becomes the time since the first of the
    /// consecutive failures, so it doubles per attempt regardless of the number of concurrent
    /// calls.
    public void onTimeout(long nowNs) {
        if (!isFailing || !isCurrent(nowNs)) {
            isFailing = true;
            failingSinceNs = nowNs;
        }
        update(Math.max(timeoutNs(nowNs), nowNs - failingSinceNs), nowNs);
    }

    private boolean isCurrent(long nowNs) {
        return nowNs - updatedAtNs < OBSERVATION_TTL_NS;
    }

    private void update(long targetNs, long nowNs) {
        timeoutNs = Math.clamp(targetNs, MIN_NS, MAX_NS);
        updatedAtNs = nowNs;
    }
}
