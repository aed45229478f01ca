// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.timing.core.WindowedMax;

/// Detects that this node, as quorum leader, has stopped making progress on its log entries and
/// should step down. The controller cannot commit any change during such a stall.
///
/// Two causes have been observed:
/// - The leader's disk hangs, so writes neither complete nor fail. A majority may have the entry,
///   but the leader cannot flush or apply it.
/// - A follower wrote a new leader's first entry, but its response was lost with the connection.
///   Ratis then sends only heartbeats, whose responses do not report the log position. Another
///   entry would resolve this, but a leader accepts none until its first is committed.
///
/// An idle quorum writes no entries that would reveal a hung disk, so delays in the node's other
/// work, such as partition flushes, also count as a stall.
///
/// Delays are compared with those of the other nodes, because an election does not help if all are
/// slow (ADR 0028).
///
/// Not thread-safe.
final class LeaderStallDetector {

    /// The initial stall timeout, far above the normal time to write an entry.
    static final long MIN_TIMEOUT_MS = 2_000;

    /// The maximum stall timeout. The timeout doubles each time this node steps down, so that a
    /// cluster in which all disks are slow can make progress.
    static final long MAX_TIMEOUT_MS = 16_000;

    /// The minimum timeout while an entry waits only for the followers. If they are slow, none of
    /// them would be a better leader, but their responses may also have been lost.
    static final long FOLLOWER_TIMEOUT_MS = 8_000;

    /// The timeout is reset after this node has led for this long without a stall.
    static final long TIMEOUT_RESET_MS = 60_000;

    /// Delays in the node's other work are ignored for this long after it becomes the leader.
    static final long GRACE_PERIOD_MS = 10_000;

    /// A leader is stalled only if it takes this many times as long as the fastest voter.
    static final int SLOW_FACTOR = 4;

    private static final long NEVER = Long.MIN_VALUE;

    private long timeoutMs = MIN_TIMEOUT_MS;
    private long pauseExtensionMs;
    private long leaderSinceMs = NEVER;
    private long waitingSinceMs = NEVER;
    private long doneIndexAtWaitStart;

    /// When an entry was last seen waiting for the followers.
    private long followerWaitSeenMs = NEVER;

    /// Whether any voter has flushed the entry after `doneIndexAtWaitStart`.
    private boolean isFlushed;

    /// How long the fastest voter took for recent entries.
    private final WindowedMax fastestFlush = new WindowedMax();

    /// The state of the leader at one moment. Indices are inclusive.
    ///
    /// @param doneIndex the last index that this node has both flushed and applied
    /// @param flushedIndex the last index that at least one voter has flushed
    /// @param lastIndex the last index in this node's log
    /// @param isWaitingForFollowers whether this node has flushed the entry after `doneIndex`, but
    ///   a majority has not. False for a new leader's first entry, because no later entry can
    ///   replace its lost response.
    /// @param workAgeMs how long this node's oldest other work has been waiting. It counts only
    ///   after [#GRACE_PERIOD_MS], when the other nodes have reported theirs.
    /// @param toleratedMs the delay that is currently normal in the cluster
    record Sample(
            long doneIndex,
            long flushedIndex,
            long lastIndex,
            boolean isWaitingForFollowers,
            long workAgeMs,
            long toleratedMs) {}

    /// Gives entries [#SLOW_FACTOR] times the extension for this process's repeated pauses. An
    /// entry passes through several nodes, and an election among overloaded voters takes longer
    /// still.
    void setPauseExtensionMs(long extensionMs) {
        pauseExtensionMs = extensionMs;
    }

    /// Records that this node is not the leader, or that no other voter could replace it.
    void onNotLeader() {
        leaderSinceMs = NEVER;
        waitingSinceMs = NEVER;
    }

    /// Returns whether this node, which is the leader, should step down.
    ///
    /// @param nowMs monotonic time that excludes pauses of this process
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
        return isEntryOverdue(sample, Math.max(limitMs, entryLimitMs), nowMs) && declareStalled();
    }

    /// The wait for the followers does not count towards this node's time to apply the entry.
    private boolean isEntryOverdue(Sample sample, long limitMs, long nowMs) {
        long extensionMs = SLOW_FACTOR * pauseExtensionMs;
        if (sample.isWaitingForFollowers) {
            followerWaitSeenMs = nowMs;
            return nowMs - waitingSinceMs >= Math.max(limitMs, FOLLOWER_TIMEOUT_MS) + extensionMs;
        }
        return nowMs - Math.max(waitingSinceMs, followerWaitSeenMs) >= limitMs + extensionMs;
    }

    /// Returns whether this node was the leader at the last check.
    boolean wasLeader() {
        return leaderSinceMs != NEVER;
    }

    private boolean declareStalled() {
        waitingSinceMs = NEVER;
        leaderSinceMs = NEVER;
        timeoutMs = Math.min(MAX_TIMEOUT_MS, 2 * timeoutMs);
        return true;
    }
}
