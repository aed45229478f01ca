// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

/// Tracks the largest of the values that were recorded recently. A value is remembered for at least
/// [#WINDOW_MS] and for less than twice that. Constant space.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class WindowedMax {

    /// How long a value is remembered at least.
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
