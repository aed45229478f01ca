// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// The follower side of replication during one leader epoch. Opens a session with the leader,
/// truncates the log where it diverges, and appends and acknowledges the batches that the leader
/// pushes.
///
/// ```
///   waiting ──▶ opening ──▶ accepted         (first push at this log's end)
///      ▲           │ diverged, reset
///      │           ▼
///   any failure  truncating ──▶ opening      (as soon as the truncation is durable)
/// ```
///
/// Not thread-safe: owned by the replica's state machine.
final class FollowerState implements EpochState {

    /// How long a follower waits for the leader's first response before it repeats its request. The
    /// request keeps its session id, so a leader that is only slow does not have to start again.
    static final long OPEN_TIMEOUT_MS = 500;

    /// The limit to which [#OPEN_TIMEOUT_MS] doubles.
    static final long MAX_OPEN_TIMEOUT_MS = 2_000;

    /// How long a [ReplicaEvent.SlowTransfer] postpones that timeout. It spans the gap between the
    /// events of two consecutive messages.
    static final long SLOW_TRANSFER_MS = 1_500;

    /// The backoff after the first failure. It doubles with each consecutive failure.
    static final long MIN_BACKOFF_MS = 50;

    /// The maximum backoff after a failure.
    static final long MAX_BACKOFF_MS = 1_000;

    /// The initial backoff before reopening a session with a leader that lacks committed records.
    /// It doubles with each attempt.
    static final long MIN_AHEAD_BACKOFF_MS = 500;

    /// The maximum of that backoff. It is long because an operator may have to intervene.
    static final long MAX_AHEAD_BACKOFF_MS = 30_000;

    private final ReplicaContext context;
    private final DelayedFetches parked;
    private final int leaderId;
    private final int leaderEpoch;

    /// The current session, or `null` during a backoff or a truncation.
    private @Nullable ReplicationSessionId session;

    private ReplicationLane lane = ReplicationLane.CATCHING_UP;
    private boolean wasInIsr;

    /// Whether the session's first push was accepted. Nothing is acknowledged before that.
    private boolean accepted;

    /// Whether the leader must compare a [LogFingerprint]. Once it has accepted a session, the log
    /// grows only by its batches.
    private boolean needsFingerprint;

    /// Whether the log is empty, and differs from the leader's below its start offset. Only a reset
    /// can give it the leader's records, epochs and producer state at those offsets.
    private boolean needsReset;

    /// Whether the log is being truncated or reset.
    private boolean truncating;

    /// The push that is being appended.
    private ReplicaMessage.@Nullable Push appending;

    /// Whether an acknowledgement must be sent even if the end offset has not advanced.
    private boolean ackDue;

    private long ackedEnd;

    /// Whether the last acknowledgement reported delayed fetches on this replica.
    private boolean reportedReaders;

    private long leaderHighWatermark;
    private long nextActionMs;
    private int failures;
    private long openTimeoutMs = OPEN_TIMEOUT_MS;

    /// The number of consecutive truncations that were rejected because they would have removed
    /// committed records.
    private int rejectedTruncations;

    /// Starts following the current leader and opens a session immediately.
    ///
    /// @param parked the fetches that are delayed on this replica
    FollowerState(ReplicaContext context, DelayedFetches parked) {
        this.context = context;
        this.parked = parked;
        this.leaderId = context.committed().leaderId();
        this.leaderEpoch = context.committed().leaderEpoch();
        this.needsFingerprint = RecoveredLeaderEpochs.mayFollowRecovery(leaderEpoch);
        this.wasInIsr = isInIsr();
        open(laneByIsr());
    }

    private boolean isInIsr() {
        return context.committed().isr().contains(context.nodeId());
    }

    /// Returns whether this follower may serve fetches, which requires an accepted session and
    /// membership in the ISR.
    boolean isInSync() {
        return accepted && isInIsr();
    }

    /// Returns whether the leader has accepted this log as a prefix of its own.
    boolean isAccepted() {
        return accepted;
    }

    /// Returns whether the log reaches the high watermark that the leader has last reported.
    boolean isCaughtUp() {
        return accepted && context.countedEnd() >= leaderHighWatermark;
    }

    boolean isCurrent(ReplicationSessionId id) {
        return id.equals(session);
    }

    private ReplicationLane laneByIsr() {
        return isInIsr() ? ReplicationLane.IN_SYNC : ReplicationLane.CATCHING_UP;
    }

    // ---- sessions

    private void open(ReplicationLane newLane) {
        var opened = context.nextSession();
        session = opened;
        lane = newLane;
        accepted = false;
        ackDue = false;
        openTimeoutMs = OPEN_TIMEOUT_MS;
        sendOpen(opened);
    }

    private void sendOpen(ReplicationSessionId opened) {
        nextActionMs = context.nowMs() + openTimeoutMs;
        var end = context.ends().appended();
        var isEmpty = end == context.log().logStartOffset();
        // An empty log of another history must still match in the last epoch that it has removed.
        var omitsEpoch = isEmpty && (end == 0 || needsReset || isReconciled());
        var open =
                new ReplicaMessage.OpenSession(
                        opened,
                        leaderEpoch,
                        context.identity().directoryId(),
                        lane,
                        end,
                        omitsEpoch ? -1 : context.log().latestEpoch(),
                        context.highWatermark().offset(),
                        context.isDiskFull(),
                        context.log().purgeOffset(),
                        copiedHighWatermark(isEmpty),
                        LogFingerprint.NONE);
        context.emit(
                needsFingerprint && !isEmpty
                        ? new ReplicaEffect.ReadFingerprint(leaderId, open)
                        : new ReplicaEffect.Send(leaderId, lane, open));
    }

    /// The leader resets a log that does not end above this value; see [RecopyPolicy].
    private long copiedHighWatermark(boolean isEmpty) {
        if (needsReset) {
            return context.ends().appended();
        }
        return isEmpty || isReconciled()
                ? ReplicaMessage.OpenSession.RECONCILED
                : context.log().copiedHighWatermark();
    }

    /// Returns whether the log has matched a leader since the last unclean election and the last
    /// quorum recovery. Membership in the ISR or ELR proves only the former, because a recovery can
    /// restore an outdated ISR.
    private boolean isReconciled() {
        int epoch = context.log().reconciledEpoch();
        if (needsFingerprint && epoch < RecoveredLeaderEpochs.firstSinceRecovery(leaderEpoch)) {
            return false;
        }
        return context.committed().isElectable(context.nodeId())
                || epoch >= context.committed().uncleanEpoch();
    }

    /// Ends the session and schedules a new one after a backoff.
    private void fail() {
        session = null;
        accepted = false;
        var backoffMs = MIN_BACKOFF_MS << Math.min(failures, 10);
        nextActionMs = context.nowMs() + Math.min(backoffMs, MAX_BACKOFF_MS);
        failures++;
    }

    /// Rejects a truncation that would remove committed records. The replica keeps its log,
    /// acknowledges nothing and keeps reporting the leader to the controller until the leader
    /// changes.
    ///
    /// @param truncationOffset the offset from which the leader lacks committed records
    private void rejectTruncation(long truncationOffset) {
        session = null;
        var backoffMs = MIN_AHEAD_BACKOFF_MS << Math.min(rejectedTruncations, 10);
        nextActionMs = context.nowMs() + Math.min(backoffMs, MAX_AHEAD_BACKOFF_MS);
        rejectedTruncations++;
        reportIncompleteLeader(truncationOffset);
    }

    private void reportIncompleteLeader(long truncationOffset) {
        context.emit(
                new ReplicaEffect.ReportIncompleteLeader(
                        leaderId, leaderEpoch, truncationOffset, context.highWatermark().offset()));
    }

    /// Returns whether this replica has stopped replicating because it has committed records that
    /// its leader lacks.
    boolean isAheadOfLeader() {
        return rejectedTruncations > 0;
    }

    @Override
    public void onImage(PartitionConfig previousConfig, boolean partitionEpochChanged) {
        if (session != null && lane == ReplicationLane.CATCHING_UP && isInIsr()) {
            open(ReplicationLane.IN_SYNC);
        } else if (session != null && lane == ReplicationLane.IN_SYNC && wasInIsr && !isInIsr()) {
            open(ReplicationLane.CATCHING_UP);
        }
        wasInIsr = isInIsr();
        if (previousConfig.durability() != context.durability()) {
            ackDue = true;
            acknowledge();
        }
    }

    @Override
    public void onEvent(ReplicaEvent.ReplicationEvent event) {
        switch (event) {
            case ReplicaEvent.Received(int fromNode, ReplicaMessage message) ->
                    onMessage(fromNode, message);
            case ReplicaEvent.LinkBroken(int node, ReplicationLane broken) -> {
                if (node == leaderId && broken == lane && session != null) {
                    fail();
                }
            }
            case ReplicaEvent.SlowTransfer(int node, ReplicationLane slow) -> {
                if (node == leaderId && slow == lane) {
                    extendOpenTimeout(SLOW_TRANSFER_MS);
                }
            }
            case ReplicaEvent.FingerprintRead(_, var open, var fingerprint) -> {
                if (isCurrent(open.session()) && !accepted) {
                    context.emit(
                            new ReplicaEffect.Send(
                                    leaderId, lane, open.withFingerprint(fingerprint)));
                }
            }
            case ReplicaEvent.PushFailed _, ReplicaEvent.IsrResponse _ -> {
                // These events belong to an earlier epoch in which this replica was the leader.
            }
        }
    }

    private void onMessage(int fromNode, ReplicaMessage message) {
        if (message instanceof ReplicaMessage.ToLeader) {
            ReplicaMessageRejector.reject(fromNode, message, context);
            return;
        }
        if (fromNode != leaderId || !message.session().equals(session)) {
            ReplicaMessageRejector.drop(message, context);
            return;
        }
        switch ((ReplicaMessage.ToFollower) message) {
            case ReplicaMessage.Rejected _ -> fail();
            case ReplicaMessage.Diverged diverged -> onDiverged(diverged);
            case ReplicaMessage.Reset reset -> onReset(reset);
            case ReplicaMessage.Push push -> onPush(push);
        }
    }

    // ---- the leader's first response

    private void extendOpenTimeout(long timeoutMs) {
        if (session != null && !accepted) {
            nextActionMs = Math.max(nextActionMs, context.nowMs() + timeoutMs);
        }
    }

    private void onDiverged(ReplicaMessage.Diverged diverged) {
        if (accepted) {
            return;
        }
        var end = context.ends().appended();
        var logStart = context.log().logStartOffset();
        var divergedOffset = Math.min(diverged.endOffset(), endOffsetForEpoch(diverged.epoch()));
        var truncationOffset = Math.max(logStart, divergedOffset);
        if (logStart == end && end > 0 && !isReconciled()) {
            if (!context.mayTruncateTo(divergedOffset)) {
                rejectTruncation(divergedOffset);
                return;
            }
            needsReset = true;
        }
        if (truncationOffset >= end) {
            fail();
            return;
        }
        if (!context.mayTruncateTo(truncationOffset)) {
            rejectTruncation(truncationOffset);
            return;
        }
        if (shouldReplaceLeader(diverged)) {
            // A fenced node cannot lead yet, and asks again after the backoff.
            if (context.committed().isEligible(context.nodeId())) {
                reportIncompleteLeader(truncationOffset);
            }
            fail();
            return;
        }
        session = null;
        truncating = true;
        context.emit(new ReplicaEffect.TruncateTo(truncationOffset));
    }

    /// Returns whether this replica should lead instead of truncating its log.
    ///
    /// A leader that was elected from the ELR may have lost its last records without a trace, and
    /// this replica's high watermark may be too old to show that. If this replica is in the ELR too
    /// and has the longer log, it can lead without losing anything (ADR 0046).
    private boolean shouldReplaceLeader(ReplicaMessage.Diverged diverged) {
        var committed = context.committed();
        return diverged.isLogEnd()
                && committed.isLeaderAloneWithElr()
                && committed.elr().contains(context.nodeId())
                && context.log().latestEpoch() >= committed.uncleanEpoch();
    }

    /// Returns the end offset of a leader epoch in this log, exclusive.
    private long endOffsetForEpoch(int epoch) {
        var end = context.ends().appended();
        return epoch < 0
                ? context.log().logStartOffset()
                : context.log()
                        .epochs()
                        .endOffsetFor(epoch, end)
                        .map(found -> found.endOffset())
                        .orElse(end);
    }

    private void onReset(ReplicaMessage.Reset reset) {
        if (accepted) {
            return;
        }
        // A leader that deleted the committed records normally has a log start offset at or above
        // this replica's high watermark. After a recopy, the leader still has them.
        if (!reset.isRecopy() && !context.mayTruncateTo(reset.logStart())) {
            rejectTruncation(reset.logStart());
            return;
        }
        session = null;
        truncating = true;
        context.setRecopying(reset.isRecopy());
        context.emit(new ReplicaEffect.ResetTo(reset));
    }

    @Override
    public boolean isTruncating() {
        return truncating;
    }

    @Override
    public void onTruncated() {
        ReplicaInvariants.check(
                truncating,
                "the log was truncated without a request; its end offset",
                context.ends().appended());
        truncating = false;
        needsReset = false;
        failures = 0;
        rejectedTruncations = 0;
        nextActionMs = context.nowMs();
    }

    /// Asks the leader again after a backoff, because the requested truncation was not possible.
    void onTruncationRejected() {
        truncating = false;
        fail();
    }

    // ---- pushes

    private void onPush(ReplicaMessage.Push push) {
        ReplicaInvariants.check(
                appending == null,
                "a push was delivered during the append at offset",
                context.ends().appended());
        if (push.baseOffset() != context.ends().appended()) {
            ReplicaMessageRejector.drop(push, context);
            fail();
            return;
        }
        ackDue |= !accepted || push.batches().sizeBytes() == 0;
        if (push.batches().sizeBytes() > 0) {
            appending = push;
            context.emit(new ReplicaEffect.AppendReplicated(push.batches(), push.baseOffset()));
        } else {
            ReplicaMessageRejector.drop(push, context);
            accept(push);
        }
    }

    @Override
    public void onAppended(long endOffset) {
        var push =
                Objects.requireNonNull(
                        appending, "an append completed, but no push was being appended");
        appending = null;
        context.ends().onReplicated(endOffset);
        accept(push);
    }

    @Override
    public void onAppendRejected() {
        if (appending != null && appending.logStart() > context.log().logStartOffset()) {
            // Only the leader's retention can free the space that the batches need.
            adoptOffsets(appending);
        }
        appending = null;
        fail();
    }

    /// Completes a push whose batches, if any, are now in the log.
    private void accept(ReplicaMessage.Push push) {
        accepted = true;
        needsFingerprint = false;
        needsReset = false;
        failures = 0;
        rejectedTruncations = 0;
        adoptOffsets(push);
        onLogEndChanged();
    }

    private void adoptOffsets(ReplicaMessage.Push push) {
        var end = context.ends().appended();
        leaderHighWatermark = Math.max(leaderHighWatermark, push.highWatermark());
        context.highWatermark().raiseTo(Math.min(push.highWatermark(), end));
        if (push.logStart() > context.log().logStartOffset() && push.logStart() <= end) {
            context.emit(new ReplicaEffect.AdvanceLogStart(push.logStart()));
        }
    }

    @Override
    public void onFlushed() {
        onLogEndChanged();
    }

    private void onLogEndChanged() {
        acknowledge();
        if (isCaughtUp() && lane == ReplicationLane.CATCHING_UP) {
            open(ReplicationLane.IN_SYNC);
        }
    }

    /// Reports to the leader that a fetch is delayed here. The leader then sends every advance of
    /// the high watermark immediately.
    void onFetchParked() {
        if (!reportedReaders) {
            ackDue = true;
            acknowledge();
        }
    }

    /// Sends this log's end offsets to the leader if they have advanced or an acknowledgement is
    /// due.
    private void acknowledge() {
        var current = session;
        if (current == null || !accepted) {
            return;
        }
        var counted = context.countedEnd();
        if (!ackDue && counted <= ackedEnd) {
            return;
        }
        ackDue = false;
        ackedEnd = counted;
        reportedReaders = !parked.isEmpty();
        context.emit(
                new ReplicaEffect.Send(
                        leaderId,
                        lane,
                        new ReplicaMessage.Ack(
                                current,
                                leaderEpoch,
                                context.ends().appended(),
                                context.ends().durable(),
                                context.highWatermark().offset(),
                                reportedReaders)));
    }

    // ---- timeouts and closing

    @Override
    public void onTick() {
        if (truncating || accepted || context.nowMs() < nextActionMs) {
            return;
        }
        if (session == null) {
            open(laneByIsr());
        } else {
            openTimeoutMs = Math.min(2 * openTimeoutMs, MAX_OPEN_TIMEOUT_MS);
            sendOpen(session);
        }
    }

    @Override
    public boolean wantsTicks() {
        return !truncating && !accepted;
    }

    @Override
    public void close() {
        session = null;
        accepted = false;
    }
}
