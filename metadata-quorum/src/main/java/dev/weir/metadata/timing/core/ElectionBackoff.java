// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

/// Computes how much to extend the Raft election timeout on a slow machine. A vote must be flushed
/// before it is sent, so no election succeeds while a flush takes longer than the timeout.
///
/// The extension follows the latency of this node's own work, and doubles with each term that ends
/// without a leader. Because of pre-vote, terms do not advance while a majority is down, so an
/// outage does not delay the election that ends it.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class ElectionBackoff {

    static final long MAX_EXTENSION_MS = 16_000;

    /// The number of leaderless terms before the backoff starts. The first election and one split
    /// vote are normal.
    static final int FREE_TERMS = 2;

    /// Work that waits for less than this is not slow enough to delay an election.
    static final long SLOW_WORK_MS = 500;

    static final int WORK_FACTOR = 4;

    private final long timeoutMs;
    private final WindowedMax workAge = new WindowedMax();
    private long lastTerm;
    private int leaderlessTerms;

    /// Creates a backoff with no extension.
    ///
    /// @param timeoutMs the configured election timeout
    /// @param term the current Raft term
    public ElectionBackoff(long timeoutMs, long term) {
        this.timeoutMs = timeoutMs;
        this.lastTerm = term;
    }

    /// Records the state of this voter and returns the extension in milliseconds.
    ///
    /// @param workAgeMs how long this node's oldest flush or task has been waiting
    public long update(long term, boolean hasLeader, long workAgeMs, long nowMs) {
        if (hasLeader) {
            leaderlessTerms = 0;
        } else if (term != lastTerm) {
            leaderlessTerms++;
        }
        lastTerm = term;
        workAge.record(workAgeMs < SLOW_WORK_MS ? 0 : workAgeMs, nowMs);
        int doublings = Math.min(leaderlessTerms - FREE_TERMS - 1, 10);
        long backoffMs = doublings < 0 ? 0 : timeoutMs << doublings;
        return Math.min(MAX_EXTENSION_MS, backoffMs + WORK_FACTOR * workAge.get(nowMs));
    }
}
