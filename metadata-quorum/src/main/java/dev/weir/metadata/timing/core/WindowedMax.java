// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

/// Tracks the maximum of recently recorded values in constant space. A value is retained for at
/// least [#WINDOW_MS] and for less than twice that.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class WindowedMax {

    /// The minimum time for which a value is retained.
    public static final long WINDOW_MS = 15_000;

    private long window;
    private long current;
    private long previous;

    /// Records a non-negative value.
    public void record(long value, long nowMs) {
        advance(nowMs);
        current = Math.max(current, value);
    }

    /// Returns the largest recent value, or 0 if there is none.
    public long get(long nowMs) {
        advance(nowMs);
        return Math.max(current, previous);
    }

    private void advance(long nowMs) {
        long next = Math.floorDiv(nowMs, WINDOW_MS);
        if (next != window) {
            previous = next == window + 1 ? current : 0;
            current = 0;
            window = next;
        }
    }
}
