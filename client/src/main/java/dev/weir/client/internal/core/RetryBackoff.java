// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.SplittableRandom;

/// Exponential backoff with jitter. The delay doubles from an initial to a maximum value and is
/// randomized by up to 20% in either direction, so that clients that were disconnected together do
/// not retry together.
///
/// The same seed produces the same delays. Not thread-safe.
public final class RetryBackoff {

    private static final int JITTER_PERCENT = 20;

    private final long initialMs;
    private final long maxMs;
    private final SplittableRandom random;
    private long nextMs;

    /// Creates a backoff.
    ///
    /// @param initialMs the first delay before jitter, at least 1
    /// @param maxMs the maximum delay before jitter, at least `initialMs`
    public RetryBackoff(long initialMs, long maxMs, long seed) {
        if (initialMs < 1 || maxMs < initialMs) {
            throw new IllegalArgumentException(
                    "backoff requires 1 <= initialMs <= maxMs, but initialMs is "
                            + initialMs
                            + " and maxMs is "
                            + maxMs);
        }
        this.initialMs = initialMs;
        this.maxMs = maxMs;
        this.random = new SplittableRandom(seed);
        this.nextMs = initialMs;
    }

    /// Returns a backoff from 50 ms to 100 ms for blocking calls. It is short because a caller is
    /// waiting and a node starts in about a second.
    public static RetryBackoff forCalls(long seed) {
        return new RetryBackoff(50, 100, seed);
    }

    /// Returns a backoff from 20 ms to 1 s for broken streams, after which a new leader is often
    /// available quickly.
    public static RetryBackoff forStreams(long seed) {
        return new RetryBackoff(20, 1_000, seed);
    }

    /// Returns a backoff from 10 ms to 200 ms for leader elections, which take a few hundred
    /// milliseconds.
    public static RetryBackoff forLeaders(long seed) {
        return new RetryBackoff(10, 200, seed);
    }

    /// Returns the delay before the next attempt, in milliseconds. Each call counts as one failed
    /// attempt.
    public long nextDelayMs() {
        long delay = nextMs;
        nextMs = Math.min(maxMs, nextMs * 2);
        long jitter = delay * JITTER_PERCENT / 100;
        return jitter == 0
                ? delay
                : delay - jitter + Math.floorMod(random.nextLong(), 2 * jitter + 1);
    }

    /// Resets the delay to its initial value after a successful attempt.
    public void reset() {
        nextMs = initialMs;
    }
}
