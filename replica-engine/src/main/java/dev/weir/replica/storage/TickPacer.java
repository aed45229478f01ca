// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/// Limits the share of the worker threads' time that goes to *ticks*, the periodic events with
/// which partitions check their timeouts.
///
/// A *round* is one task that ticks all partitions of a directory that wait for something. After a
/// failover there can be thousands of such partitions, and a round can take longer than the tick
/// interval. Rounds would then occupy every worker, and delay the messages for which the partitions
/// wait. A round is therefore followed by a pause in proportion to its duration.
///
/// Thread-safe. Times are monotonic milliseconds.
final class TickPacer {

    /// The ratio of the interval between rounds to the duration of a round.
    static final int INTERVAL_FACTOR = 10;

    /// The longest interval, which also applies if a hung disk blocks a round. It must be well
    /// below the 2 s after which a leader assumes that its process was paused.
    static final long MAX_INTERVAL_MS = 500;

    /// The earliest time of the next round, or [Long#MAX_VALUE] while one waits for a worker.
    @GuardedBy("this")
    private long nextRoundMs = Long.MIN_VALUE;

    @GuardedBy("this")
    private long lastStartMs;

    /// Returns whether a round may be queued. Only one thread may queue rounds.
    synchronized boolean isDue(long nowMs) {
        return nowMs >= nextRoundMs;
    }

    synchronized void onQueued() {
        nextRoundMs = Long.MAX_VALUE;
    }

    synchronized void onStarted(long startMs) {
        lastStartMs = startMs;
        nextRoundMs = startMs + MAX_INTERVAL_MS;
    }

    /// The interval is at most 1 ms for each partition of the round. A small round that took long
    /// was only interrupted, for example by a garbage collection.
    synchronized void onFinished(int partitions, long startMs, long nowMs) {
        boolean isLatest = startMs == lastStartMs && nextRoundMs != Long.MAX_VALUE;
        if (isLatest) {
            long intervalMs = Math.min(partitions, INTERVAL_FACTOR * (nowMs - startMs));
            nextRoundMs = Math.min(nextRoundMs, startMs + intervalMs);
        }
    }
}
