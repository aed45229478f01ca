// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicaOffsets;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.status.ReplicaProgress;

import org.jspecify.annotations.Nullable;

import java.util.OptionalLong;

/// The leader's record of one follower during a leader epoch: its current replication session, the
/// offsets that it acknowledged in that session, and when it was last caught up.
///
/// Lag is measured in time. A limit on the number of records was rejected, because a burst of
/// records would remove healthy replicas from the ISR. Kafka removed its `replica.lag.max.messages`
/// for that reason.
///
/// Not thread-safe: owned by [LeaderState].
final class FollowerSession {

    /// The value of an offset that has not been reported in the current session.
    static final long UNKNOWN = -1;

    private final int nodeId;

    private @Nullable ReplicationSessionId id;
    private ReplicationLane lane = ReplicationLane.CATCHING_UP;

    /// Whether the leader accepted the session by responding with a push. Acknowledged offsets
    /// count only then.
    private boolean accepted;

    /// Whether the leader is pushing batches in this session.
    private boolean isPushing;

    private long appendedEnd = UNKNOWN;
    private long durableEnd = UNKNOWN;

    /// The last time at which the follower is known to have had the leader's whole log.
    private long caughtUpMs;

    /// The leader's log end offset at `catchUpTargetMs`. A follower that reaches it counts as
    /// caught up as of that time.
    private long catchUpTarget;

    private long catchUpTargetMs;

    /// The last time at which the follower reported progress on a large message.
    private long lastTransferProgressMs;

    private long lastContactMs;

    /// The number of pushes that idleness has caused since the follower last reported progress.
    private int idlePushCount;

    /// The offset from which the leader lacks committed records that the follower has, or
    /// `UNKNOWN`.
    private long leaderMissingOffset = UNKNOWN;

    /// Whether an unclean election allows the follower to give up those records.
    private boolean mayTruncateCommitted;

    /// The high watermark that the follower last reported.
    private long reportedHighWatermark;

    /// Whether the follower last reported that it has delayed fetches.
    private boolean hasWaitingReaders;

    /// Whether the follower reported a full disk when it opened the current session.
    private boolean isDiskFull;

    /// Whether the current session showed that the follower must copy the log again.
    private boolean isOutdated;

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

    /// Returns whether the follower reported a full disk in its current session.
    boolean isDiskFull() {
        return isDiskFull && id != null;
    }

    void setDiskFull(boolean isDiskFull) {
        this.isDiskFull = isDiskFull;
    }

    boolean isOutdated() {
        return isOutdated;
    }

    void markOutdated() {
        isOutdated = true;
    }

    boolean isAccepted() {
        return accepted;
    }

    boolean isPushing() {
        return isPushing;
    }

    /// Returns whether the session was accepted but pushing has since stopped.
    boolean isBroken() {
        return accepted && !isPushing;
    }

    /// Returns whether `session` comes from the same incarnation as the current session and is not
    /// newer.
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

    /// Returns the acknowledged offsets, for produce receipts and the high watermark. Unknown
    /// offsets are returned as 0, which keeps the high watermark from advancing.
    ReplicaOffsets ends() {
        return new ReplicaOffsets(nodeId, Math.max(0, appendedEnd), Math.max(0, durableEnd));
    }

    /// Returns the follower's progress, for diagnostics.
    ///
    /// @param isAwaited whether the high watermark waits for this follower
    /// @param lagMs how long the follower has been behind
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
                        : OptionalLong.of(leaderMissingOffset),
                mayTruncateCommitted);
    }

    /// Records that the leader lacks committed records that the follower has, starting at `offset`.
    ///
    /// @param mayTruncate whether an unclean election allows the follower to give them up
    void setLeaderMissingOffset(long offset, boolean mayTruncate) {
        mayTruncateCommitted = mayTruncate;
        leaderMissingOffset = offset;
    }

    /// Starts a new session and discards the offsets acknowledged in the previous one.
    void begin(ReplicationSessionId session, ReplicationLane sessionLane) {
        clearOffsets();
        id = session;
        lane = sessionLane;
        accepted = false;
        isPushing = false;
        leaderMissingOffset = UNKNOWN;
        mayTruncateCommitted = false;
    }

    /// Marks the session as accepted, which the leader confirms with its first push.
    void accept(long nowMs) {
        accepted = true;
        isPushing = true;
        lastContactMs = nowMs;
        idlePushCount = 0;
    }

    /// Ends the session and discards its offsets.
    void reset() {
        clearOffsets();
        id = null;
        accepted = false;
        isPushing = false;
    }

    private void clearOffsets() {
        isOutdated = false;
        appendedEnd = UNKNOWN;
        durableEnd = UNKNOWN;
        reportedHighWatermark = UNKNOWN;
        hasWaitingReaders = false;
    }

    /// Records that pushing has stopped. The acknowledged offsets are kept, because they remain
    /// true.
    void onPushStopped() {
        isPushing = false;
    }

    void onAck(ReplicaMessage.Ack ack, long nowMs) {
        if (ack.appendedEnd() > appendedEnd
                || ack.durableEnd() > durableEnd
                || ack.highWatermark() > reportedHighWatermark) {
            idlePushCount = 0;
        }
        appendedEnd = Math.max(appendedEnd, ack.appendedEnd());
        durableEnd = Math.max(durableEnd, ack.durableEnd());
        reportedHighWatermark = Math.max(reportedHighWatermark, ack.highWatermark());
        hasWaitingReaders = ack.hasWaitingReaders();
        lastContactMs = nowMs;
    }

    void onIdlePush(long nowMs) {
        idlePushCount++;
        lastContactMs = nowMs;
    }

    int idlePushCount() {
        return idlePushCount;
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

    /// Updates the time at which the follower was last caught up, given its end offset at the
    /// topic's durability level.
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

    /// Resets the lag timer, because a different end offset is now used to measure lag.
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
