// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/// Limits the time that worker threads spend on *ticks*, the periodic events that make partitions
/// check their timeouts.
///
/// A single task, called a *round*, ticks every partition in a data directory that has a timeout to
/// check. After a failover there can be thousands of such partitions, so a round can take longer
/// than the tick interval. Rounds would then occupy every worker, and delay the very messages that
/// the partitions are waiting for. Each round is therefore followed by a pause that is proportional
/// to its duration.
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
