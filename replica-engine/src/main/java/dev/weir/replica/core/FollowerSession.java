// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import org.jspecify.annotations.Nullable;

import java.util.OptionalLong;

/// A follower as its leader knows it, in one leader epoch: its current session, and how far its log
/// reaches by what it acknowledged in that session.
///
/// Owned by the leader's side; not thread-safe.
final class FollowerSession {

    /// No end: nothing was acknowledged in the current session.
    static final long UNKNOWN = -1;

    private final int nodeId;

    private @Nullable ReplicationSessionId id;
    private ReplicationLane lane = ReplicationLane.CATCHING_UP;

    /// The session's first answer was a push: only then do its ends count.
    private boolean accepted;

    /// Pushes go out.
    private boolean isPushing;

    private long appendedEnd = UNKNOWN;
    private long durableEnd = UNKNOWN;

    /// Last time at which it is known to have held everything that its leader held.
    private long caughtUpMs;

    /// The leader's log end at `markMs`: who reaches it was caught up then.
    private long catchUpTarget;

    private long catchUpTargetMs;

    /// The last time at which the follower reported progress on a large message.
    private long lastTransferProgressMs;

    private long lastContactMs;

    /// From where this log lacks what the follower knows to be committed, and keeps; or `UNKNOWN`.
    private long leaderMissingOffset = UNKNOWN;

    /// The follower's high watermark, as it says.
    private long reportedHighWatermark;

    /// Readers wait at the follower, as it says.
    private boolean hasWaitingReaders;

    /// As the follower reported when it opened the current session.
    private boolean isDiskFull;

    FollowerSession(int nodeId, long logEnd, long nowMs) {
        this.nodeId = nodeId;
        caughtUpMs = nowMs;
        lastTransferProgressMs = nowMs;
        catchUpTarget = logEnd;
        catchUpTargetMs = nowMs;
    }

    int nodeId() {
        return nodeId;
    }

    @Nullable ReplicationSessionId id() {
        return id;
    }

    ReplicationLane lane() {
        return lane;
    }

    /// Whether the follower reported a full disk in its current session.
    boolean isDiskFull() {
        return isDiskFull && id != null;
    }

    void setDiskFull(boolean isDiskFull) {
        this.isDiskFull = isDiskFull;
    }

    boolean isAccepted() {
        return accepted;
    }

    boolean isPushing() {
        return isPushing;
    }

    /// Whether a session was begun and nothing is pushed in it any more.
    boolean isBroken() {
        return accepted && !isPushing;
    }

    /// Whether a session is not newer than the current one of the same process.
    boolean isStale(ReplicationSessionId session) {
        return id != null
                && id.incarnation().equals(session.incarnation())
                && session.number() <= id.number();
    }

    long end(Durability durability) {
        return durability == Durability.FSYNC ? durableEnd : appendedEnd;
    }

    long durableEnd() {
        return durableEnd;
    }

    /// For receipts and for the high watermark, which a follower of unknown ends holds where it is.
    ReplicaOffsets ends() {
        return new ReplicaOffsets(nodeId, Math.max(0, appendedEnd), Math.max(0, durableEnd));
    }

    /// For whoever asks.
    ///
    /// @param lagMs for how long it has lacked something, in milliseconds
    ReplicaProgress progress(boolean isAwaited, long lagMs) {
        return new ReplicaProgress(
                nodeId,
                isAwaited,
                id != null && !isBroken(),
                appendedEnd == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(appendedEnd),
                durableEnd == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(durableEnd),
                lagMs,
                leaderMissingOffset == UNKNOWN
                        ? OptionalLong.empty()
                        : OptionalLong.of(leaderMissingOffset));
    }

    /// The log here lacks committed records of the follower, from an offset on.
    void setLeaderMissingOffset(long offset) {
        leaderMissingOffset = offset;
    }

    /// A session begins: what was acknowledged before it is forgotten.
    void begin(ReplicationSessionId session, ReplicationLane sessionLane) {
        clearOffsets();
        id = session;
        lane = sessionLane;
        accepted = false;
        isPushing = false;
        leaderMissingOffset = UNKNOWN;
    }

    /// Its first answer is a push.
    void accept(long nowMs) {
        accepted = true;
        isPushing = true;
        lastContactMs = nowMs;
    }

    /// There is no session any more.
    void reset() {
        clearOffsets();
        id = null;
        accepted = false;
        isPushing = false;
    }

    private void clearOffsets() {
        appendedEnd = UNKNOWN;
        durableEnd = UNKNOWN;
        reportedHighWatermark = UNKNOWN;
        hasWaitingReaders = false;
    }

    /// Pushes go out no more. The ends stay: they are facts.
    void onPushStopped() {
        isPushing = false;
    }

    void onAck(ReplicaMessage.Ack ack, long nowMs) {
        appendedEnd = Math.max(appendedEnd, ack.appendedEnd());
        durableEnd = Math.max(durableEnd, ack.durableEnd());
        reportedHighWatermark = Math.max(reportedHighWatermark, ack.highWatermark());
        hasWaitingReaders = ack.hasWaitingReaders();
        lastContactMs = nowMs;
    }

    void recordContact(long nowMs) {
        lastContactMs = nowMs;
    }

    long lastContactMs() {
        return lastContactMs;
    }

    boolean hasReaders() {
        return hasWaitingReaders;
    }

    long reportedHighWatermark() {
        return reportedHighWatermark;
    }

    /// Notes how far its counted end is, for the lag time.
    void updateLag(long end, long logEnd, long nowMs) {
        if (end >= logEnd) {
            caughtUpMs = nowMs;
        } else if (end >= catchUpTarget) {
            caughtUpMs = Math.max(caughtUpMs, catchUpTargetMs);
        }
        if (end >= catchUpTarget) {
            catchUpTarget = logEnd;
            catchUpTargetMs = nowMs;
        }
    }

    /// The lag time begins anew: what is counted has changed.
    void restartLag(long nowMs) {
        caughtUpMs = nowMs;
    }

    long caughtUpMs() {
        return caughtUpMs;
    }

    void onTransferProgress(long nowMs) {
        lastTransferProgressMs = nowMs;
    }

    long lastTransferProgressMs() {
        return lastTransferProgressMs;
    }
}
