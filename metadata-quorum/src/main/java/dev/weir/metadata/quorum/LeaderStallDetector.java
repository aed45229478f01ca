// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.timing.core.WindowedMax;

/// Finds a leader that takes entries and does not get done with them, whenever that is. Nobody
/// would decide anything for as long as it lasts; a leader that steps down makes way for one that
/// can.
///
/// Two things have been seen to cause it:
/// - The leader's disk hangs: writes neither end nor fail. A majority may have the entry, but the
///   leader is not done with it, or cannot apply it.
/// - A follower wrote a new leader's first entry, and its answer was lost with the connection. The
///   library then sends what comes after that entry only: heartbeats, whose answers say nothing of
///   the log. Another entry would heal it, but a leader takes none before its first one is
///   committed.
///
/// Where nothing is to be decided, a disk that hangs is not noticed by an entry. So the node's
/// other work counts too: who cannot get done with its own flushes is no controller for the others.
///
/// Delays are compared with those of the other nodes, because an election does not help where all
/// are slow (ADR 0028).
///
/// **Threading:** one thread.
final class LeaderStallDetector {

    /// Far above what writing an entry takes.
    static final long MIN_TIMEOUT_MS = 2_000;

    /// The patience doubles with each time that this node gave its leadership up, so that disks
    /// that are slow everywhere get their time.
    static final long MAX_TIMEOUT_MS = 16_000;

    /// A leadership without a stall for so long makes the patience what it was.
    static final long TIMEOUT_RESET_MS = 60_000;

    /// Before that a leadership is not given up for the node's other work.
    static final long GRACE_PERIOD_MS = 10_000;

    /// A leader is stalled only if it takes this many times as long as the fastest voter.
    static final int SLOW_FACTOR = 4;

    private static final long NEVER = Long.MIN_VALUE;

    private long timeoutMs = MIN_TIMEOUT_MS;
    private long leaderSinceMs = NEVER;
    private long waitingSinceMs = NEVER;
    private long doneIndexAtWaitStart;

    /// Whether some voter has flushed the entry after `doneThen`.
    private boolean isFlushed;

    /// How long the fastest voter took for recent entries.
    private final WindowedMax fastestFlush = new WindowedMax();

    /// The state of the leader at one moment. Indices are inclusive.
    ///
    /// @param doneIndex up to which this node has entries on its disk and applied
    /// @param flushedIndex up to which at least one voter has entries on its disk
    /// @param lastIndex the end of the log on this node
    /// @param workAgeMs how long this node's oldest other work has been waiting. It counts only
    ///   after [#GRACE_PERIOD_MS], when the other nodes have reported theirs
    /// @param toleratedMs the delay that is normal in the cluster at present
    record Sample(
            long doneIndex, long flushedIndex, long lastIndex, long workAgeMs, long toleratedMs) {}

    /// Records that this node is not the leader, or that no other voter could replace it.
    void onNotLeader() {
        leaderSinceMs = NEVER;
        waitingSinceMs = NEVER;
    }

    /// Returns whether this node, which is the leader, should step down.
    ///
    /// @param nowMs monotonic, and without the pauses of this process
    boolean isStalled(Sample sample, long nowMs) {
        if (leaderSinceMs == NEVER) {
            leaderSinceMs = nowMs;
        }
        long limitMs = Math.max(timeoutMs, sample.toleratedMs);
        if (sample.workAgeMs >= limitMs && nowMs - leaderSinceMs >= GRACE_PERIOD_MS) {
            return declareStalled();
        }
        if (waitingSinceMs != NEVER && !isFlushed && sample.flushedIndex > doneIndexAtWaitStart) {
            isFlushed = true;
            fastestFlush.record(nowMs - waitingSinceMs, nowMs);
        }
        if (sample.doneIndex >= sample.lastIndex) {
            waitingSinceMs = NEVER;
            if (nowMs - leaderSinceMs >= TIMEOUT_RESET_MS) {
                timeoutMs = MIN_TIMEOUT_MS;
            }
            return false;
        }
        if (waitingSinceMs == NEVER || sample.doneIndex != doneIndexAtWaitStart) {
            waitingSinceMs = nowMs;
            doneIndexAtWaitStart = sample.doneIndex;
            isFlushed = sample.flushedIndex > doneIndexAtWaitStart;
            return false;
        }
        // While no voter has flushed the entry, another leader would do no better.
        long entryLimitMs = isFlushed ? SLOW_FACTOR * fastestFlush.get(nowMs) : MAX_TIMEOUT_MS;
        return nowMs - waitingSinceMs >= Math.max(limitMs, entryLimitMs) && declareStalled();
    }

    /// Whether this node led when it was last asked.
    boolean isWatching() {
        return leaderSinceMs != NEVER;
    }

    private boolean declareStalled() {
        waitingSinceMs = NEVER;
        leaderSinceMs = NEVER;
        timeoutMs = Math.min(MAX_TIMEOUT_MS, 2 * timeoutMs);
        return true;
    }
}
