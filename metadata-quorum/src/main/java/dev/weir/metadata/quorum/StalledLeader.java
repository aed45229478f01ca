// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.timing.core.RecentMaximum;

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
final class StalledLeader {

    /// Far above what writing an entry takes.
    static final long PATIENCE_MS = 2_000;

    /// The patience doubles with each time that this node gave its leadership up, so that disks
    /// that are slow everywhere get their time.
    static final long PATIENCE_MS_MAX = 16_000;

    /// A leadership without a stall for so long makes the patience what it was.
    static final long GOOD_MS = 60_000;

    /// Before that a leadership is not given up for the node's other work.
    static final long SETTLED_MS = 10_000;

    /// A leader is stalled only if it takes this many times as long as the fastest voter.
    static final int SLOW_FACTOR = 4;

    private static final long NEVER = Long.MIN_VALUE;

    private long patienceMs = PATIENCE_MS;
    private long leadsSinceMs = NEVER;
    private long waitsSinceMs = NEVER;
    private long doneThen;

    /// Whether some voter has flushed the entry after `doneThen`.
    private boolean isFlushed;

    /// How long the fastest voter took for recent entries.
    private final RecentMaximum fastestFlush = new RecentMaximum();

    /// The state of the leader at one moment. Indices are inclusive.
    ///
    /// @param doneIndex up to which this node has entries on its disk and applied
    /// @param flushedIndex up to which at least one voter has entries on its disk
    /// @param lastIndex the end of the log on this node
    /// @param workAgeMs how long this node's oldest other work has been waiting. It counts only
    ///   after [#SETTLED_MS], when the other nodes have reported theirs
    /// @param toleratedMs the delay that is normal in the cluster at present
    record Sample(
            long doneIndex, long flushedIndex, long lastIndex, long workAgeMs, long toleratedMs) {}

    /// Records that this node is not the leader, or that no other voter could replace it.
    void follows() {
        leadsSinceMs = NEVER;
        waitsSinceMs = NEVER;
    }

    /// Returns whether this node, which is the leader, should step down.
    ///
    /// @param nowMs monotonic, and without the pauses of this process
    boolean isStalled(Sample sample, long nowMs) {
        if (leadsSinceMs == NEVER) {
            leadsSinceMs = nowMs;
        }
        long limitMs = Math.max(patienceMs, sample.toleratedMs);
        if (sample.workAgeMs >= limitMs && nowMs - leadsSinceMs >= SETTLED_MS) {
            return givesUp();
        }
        if (waitsSinceMs != NEVER && !isFlushed && sample.flushedIndex > doneThen) {
            isFlushed = true;
            fastestFlush.record(nowMs - waitsSinceMs, nowMs);
        }
        if (sample.doneIndex >= sample.lastIndex) {
            waitsSinceMs = NEVER;
            if (nowMs - leadsSinceMs >= GOOD_MS) {
                patienceMs = PATIENCE_MS;
            }
            return false;
        }
        if (waitsSinceMs == NEVER || sample.doneIndex != doneThen) {
            waitsSinceMs = nowMs;
            doneThen = sample.doneIndex;
            isFlushed = sample.flushedIndex > doneThen;
            return false;
        }
        // While no voter has flushed the entry, another leader would do no better.
        long entryLimitMs = isFlushed ? SLOW_FACTOR * fastestFlush.get(nowMs) : PATIENCE_MS_MAX;
        return nowMs - waitsSinceMs >= Math.max(limitMs, entryLimitMs) && givesUp();
    }

    /// Whether this node led when it was last asked.
    boolean isWatching() {
        return leadsSinceMs != NEVER;
    }

    private boolean givesUp() {
        waitsSinceMs = NEVER;
        leadsSinceMs = NEVER;
        patienceMs = Math.min(PATIENCE_MS_MAX, 2 * patienceMs);
        return true;
    }
}
