// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

/// A follower's dealings with its leader, in one leader epoch.
///
/// ```
///   waiting ──▶ opening ──▶ accepted      (first push at this log's end)
///      ▲           │ diverged, reset
///      │           ▼
///   any failure  cutting ──▶ opening      (durable, and then at once)
/// ```
///
/// Owned by the replica; not thread-safe.
final class FollowerState implements EpochState {

    /// How long the first answer to a session is waited for.
    static final long OPEN_TIMEOUT_MS = 500;

    /// The limit to which [#OPEN_TIMEOUT_MS] doubles while responses arrive too late.
    static final long MAX_OPEN_TIMEOUT_MS = 32_000;

    /// How long a [ReplicaEvent.SlowTransfer] postpones that timeout. It spans the gap between the
    /// events of two consecutive messages.
    static final long SLOW_TRANSFER_MS = 1_500;

    /// Pause after the first failure; it doubles with each one that follows.
    static final long MIN_BACKOFF_MS = 50;

    /// Longest pause.
    static final long MAX_BACKOFF_MS = 1_000;

    /// Pause before a leader that lacks committed records is asked again; it doubles each time.
    static final long MIN_AHEAD_BACKOFF_MS = 500;

    /// Longest such pause: an operator may have to choose.
    static final long MAX_AHEAD_BACKOFF_MS = 30_000;

    private final ReplicaContext context;
    private final DelayedFetches parked;
    private final int leaderId;
    private final int leaderEpoch;

    /// The current session, or `null` while waiting or cutting.
    private @Nullable ReplicationSessionId session;

    private ReplicationLane lane = ReplicationLane.CATCHING_UP;
    private boolean wasInIsr;

    /// The session's first push was accepted: nothing is acknowledged before.
    private boolean accepted;

    /// The log is being cut, or begun anew.
    private boolean truncating;

    /// The push that is being appended.
    private ReplicaMessage.@Nullable Push appending;

    /// An acknowledgement is due whatever has moved.
    private boolean ackDue;

    private long ackedEnd;

    /// Whether the leader was told that readers wait here.
    private boolean reportedReaders;

    private long leaderHighWatermark;
    private long nextActionMs;
    private int failures;
    private long openTimeoutMs = OPEN_TIMEOUT_MS;

    /// A session timed out, and no late response to it has arrived yet.
    private boolean hasTimedOut;

    /// How often in a row the leader would have had committed records cut here.
    private int rejectedTruncations;

    /// Begins to follow, and opens a session at once.
    ///
    /// @param parked the readers that wait here
    FollowerState(ReplicaContext context, DelayedFetches parked) {
        this.context = context;
        this.parked = parked;
        this.leaderId = context.committed().leaderId();
        this.leaderEpoch = context.committed().leaderEpoch();
        this.wasInIsr = isInIsr();
        open(laneByIsr());
    }

    private boolean isInIsr() {
        return context.committed().isr().contains(context.nodeId());
    }

    /// Whether what this replica knows to be committed may be shown: its leader feeds it, and the
    /// image has it in the ISR.
    boolean isInSync() {
        return accepted && isInIsr();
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
        nextActionMs = context.nowMs() + openTimeoutMs;
        var end = context.ends().appended();
        var isEmpty = end == context.log().logStartOffset();
        context.emit(
                new ReplicaEffect.Send(
                        leaderId,
                        newLane,
                        new ReplicaMessage.OpenSession(
                                opened,
                                leaderEpoch,
                                context.identity().directoryId(),
                                newLane,
                                end,
                                isEmpty ? -1 : context.log().latestEpoch(),
                                context.highWatermark().offset(),
                                context.isDiskFull())));
    }

    /// The session is over; a new one is opened after a pause.
    private void fail() {
        session = null;
        accepted = false;
        var backoffMs = MIN_BACKOFF_MS << Math.min(failures, 10);
        nextActionMs = context.nowMs() + Math.min(backoffMs, MAX_BACKOFF_MS);
        failures++;
    }

    /// The leader lacks records that this replica knows to be committed. It keeps its log whole,
    /// acknowledges nothing, and tells the controller, until somebody else leads.
    ///
    /// @param truncationOffset from where the leader lacks them
    private void rejectTruncation(long truncationOffset) {
        session = null;
        var backoffMs = MIN_AHEAD_BACKOFF_MS << Math.min(rejectedTruncations, 10);
        nextActionMs = context.nowMs() + Math.min(backoffMs, MAX_AHEAD_BACKOFF_MS);
        rejectedTruncations++;
        context.emit(
                new ReplicaEffect.ReportIncompleteLeader(
                        leaderId, leaderEpoch, truncationOffset, context.highWatermark().offset()));
    }

    /// Whether it keeps records that its leader lacks, and so does not follow.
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
            case ReplicaEvent.PushFailed _, ReplicaEvent.IsrResponse _ -> {
                // Of an earlier leadership.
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
            if (fromNode == leaderId && hasTimedOut) {
                onLateResponse();
            }
            return;
        }
        switch ((ReplicaMessage.ToFollower) message) {
            case ReplicaMessage.Rejected _ -> fail();
            case ReplicaMessage.Diverged diverged -> onDiverged(diverged);
            case ReplicaMessage.Reset reset -> onReset(reset);
            case ReplicaMessage.Push push -> onPush(push);
        }
    }

    // ---- the first answer

    /// The link needs longer than the timeout. With a fixed timeout, the pushes of abandoned
    /// sessions would keep it full, and no session would ever be answered in time.
    private void onLateResponse() {
        hasTimedOut = false;
        openTimeoutMs = Math.min(2 * openTimeoutMs, MAX_OPEN_TIMEOUT_MS);
        extendOpenTimeout(openTimeoutMs);
    }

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
        var truncationOffset =
                Math.max(
                        logStart,
                        Math.min(diverged.endOffset(), endOffsetForEpoch(diverged.epoch())));
        if (truncationOffset >= end) {
            fail();
            return;
        }
        if (!context.mayTruncateTo(truncationOffset)) {
            rejectTruncation(truncationOffset);
            return;
        }
        session = null;
        truncating = true;
        context.emit(new ReplicaEffect.TruncateTo(truncationOffset));
    }

    /// Where an epoch ends in this log.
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
        // A leader that removed what was committed begins where that ends, or later.
        if (!context.mayTruncateTo(reset.logStart())) {
            rejectTruncation(reset.logStart());
            return;
        }
        session = null;
        truncating = true;
        context.emit(new ReplicaEffect.ResetTo(reset));
    }

    @Override
    public boolean isTruncating() {
        return truncating;
    }

    @Override
    public void onTruncated() {
        truncating = false;
        failures = 0;
        rejectedTruncations = 0;
        nextActionMs = context.nowMs();
    }

    // ---- pushes

    private void onPush(ReplicaMessage.Push push) {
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
        var push = Objects.requireNonNull(appending, "nothing was to be appended");
        appending = null;
        context.ends().onReplicated(endOffset);
        accept(push);
    }

    @Override
    public void onAppendRejected() {
        appending = null;
        fail();
    }

    /// A push is in the log.
    private void accept(ReplicaMessage.Push push) {
        accepted = true;
        hasTimedOut = false;
        openTimeoutMs = OPEN_TIMEOUT_MS;
        failures = 0;
        rejectedTruncations = 0;
        var end = context.ends().appended();
        leaderHighWatermark = Math.max(leaderHighWatermark, push.highWatermark());
        context.highWatermark().raiseTo(Math.min(push.highWatermark(), end));
        if (push.logStart() > context.log().logStartOffset() && push.logStart() <= end) {
            context.emit(new ReplicaEffect.AdvanceLogStart(push.logStart()));
        }
        onLogEndChanged();
    }

    @Override
    public void onFlushed() {
        onLogEndChanged();
    }

    private void onLogEndChanged() {
        acknowledge();
        var caughtUp = accepted && context.countedEnd() >= leaderHighWatermark;
        if (caughtUp && lane == ReplicationLane.CATCHING_UP) {
            open(ReplicationLane.IN_SYNC);
        }
    }

    /// A reader waits here. The leader, once it knows, tells of every rise of the high watermark at
    /// once.
    void onFetchParked() {
        if (!reportedReaders) {
            ackDue = true;
            acknowledge();
        }
    }

    /// Tells the leader how far this log reaches, if that has moved.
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

    // ---- time and end

    @Override
    public void onTick() {
        if (truncating || accepted || context.nowMs() < nextActionMs) {
            return;
        }
        if (session == null) {
            open(laneByIsr());
        } else {
            hasTimedOut = true;
            fail();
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
