// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.transaction.core.TransactionState.LastEnd;
import dev.weir.broker.service.transaction.core.TransactionState.Phase;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.Optional;
import java.util.OptionalLong;

/// Holds the durable state of one transactional id and the timeout of its open transaction. It
/// stores each decision to commit or abort, and resends the decision until all partitions and
/// groups in the transaction have acknowledged it.
///
/// When the epochs of a producer id run out, the next identity has a new producer id. It starts at
/// epoch 1, because Flink takes epoch 0 to mean that the transactional id is new.
///
/// The participants' acknowledgements are written to the log once the producer has been idle for 30
/// seconds. If the coordinator fails before that write, its successor sends the outcomes again. A
/// legacy client would then have to wait for new acknowledgements before beginning its next
/// transaction. For such a client, they are therefore written after 100 ms.
///
/// An outcome is dropped once all participants have acknowledged it. If an unclean election then
/// loses the marker, the partition's new leader finds the transaction open and sends a query. In
/// two cases, the coordinator can tell even without the outcome that the transaction was committed:
///
/// - It was the client's last transaction, and the client is not a legacy client.
/// - The client is a legacy client, and this coordinator has seen all transactions of its epoch
///   commit.
///
/// Not thread-safe: used only on the coordinator thread.
final class TransactionDecisions {

    /// The interval at which unacknowledged outcomes are sent again.
    private static final long RESEND_MS = 200;

    /// The idle time after which acknowledgements are persisted, to spare a new coordinator the
    /// work.
    private static final long IDLE_WRITE_MS = 30_000;

    /// The same for a legacy client. After a failover, its next transaction would wait for the same
    /// acknowledgements again, even from a participant that can no longer commit.
    private static final long LEGACY_IDLE_WRITE_MS = 100;

    /// The participants per millisecond to which outcomes may be sent again. Thousands of
    /// acknowledgements take longer than [#RESEND_MS], and repeats would only delay them.
    private static final int RESENDS_PER_MS = 4;

    /// The most participants that are scanned after every message. Each of them sends messages, so
    /// with more, the work would grow with the square of their number.
    private static final int MAX_COUNT_FOR_IMMEDIATE_SCAN = 64;

    /// The delay of a scan that several messages share.
    private static final long SCAN_DELAY_MS = 50;

    private static final long NEVER = Long.MAX_VALUE;

    private final ShardContext context;
    private final ParticipantSet participants;
    private TransactionState state;
    private OptionalLong openSinceMs = OptionalLong.empty();

    /// A legacy identity whose transactions were all opened by this coordinator, and none aborted.
    private Optional<ProducerIdentity> neverAborted = Optional.empty();

    private long resendAtMs = NEVER;
    private long timeoutAtMs = NEVER;
    private long idleWriteAtMs = NEVER;
    private long scanAtMs = NEVER;

    /// The outcome messages last sent, less the acknowledgements since. It only decides when the
    /// participants are scanned, so duplicates are harmless.
    private long expectedAcknowledgements;

    /// The earliest timeout that follows from the participants' reports of the open transaction.
    private long reportedTimeoutAtMs = NEVER;

    TransactionDecisions(
            TransactionState state, ParticipantSet participants, ShardContext context) {
        this.state = state;
        this.participants = participants;
        this.context = context;
    }

    TransactionState state() {
        return state;
    }

    /// Returns the wall-clock time at which the open transaction began, if one is known.
    OptionalLong openSinceMs() {
        return openSinceMs;
    }

    /// Records that a transaction has been open since at least the given wall-clock time.
    void markOpen(long sinceMs) {
        openSinceMs = OptionalLong.of(Math.min(sinceMs, openSinceMs.orElse(sinceMs)));
    }

    void restartTimeout() {
        timeoutAtMs = nowMs() + state.instance().timeoutMs();
    }

    /// Records for how long a participant has had the transaction open.
    void onAgeReported(long openMs) {
        reportedTimeoutAtMs =
                Math.min(reportedTimeoutAtMs, nowMs() - openMs + state.instance().timeoutMs());
    }

    boolean hasReportedAgeTimedOut() {
        return reportedTimeoutAtMs <= nowMs();
    }

    boolean hasTimedOut() {
        return timeoutAtMs <= nowMs();
    }

    /// Returns the monotonic time of the next timeout or [#tick], or [Long#MAX_VALUE].
    long deadlineMs() {
        return Math.min(Math.min(resendAtMs, scanAtMs), Math.min(timeoutAtMs, idleWriteAtMs));
    }

    void tick() {
        if (scanAtMs <= nowMs()) {
            onParticipantsChanged();
        }
        if (resendAtMs <= nowMs()) {
            sendOutcomes();
        }
        if (idleWriteAtMs <= nowMs()) {
            save(state);
        }
    }

    /// Stores that a legacy client has opened a transaction.
    void openLegacyTransaction() {
        if (state.phase() == Phase.UNUSED) {
            neverAborted = Optional.of(state.identity());
        }
        // The last end may have this identity, and must not be mistaken for the new transaction's.
        save(
                state.withPhase(Phase.LEGACY_OPEN)
                        .withLastEnd(Optional.empty())
                        .usedAt(context.time().wallMs()));
    }

    /// Epoch 0 is reserved for an id that has never been used, which Flink relies on.
    ProducerIdentity nextIdentity() {
        var identity = state.identity();
        var owner = state.instance().resourceOwner();
        return identity.epoch() < context.settings().maxEpoch()
                ? new ProducerIdentity(identity.producerId(), (short) (identity.epoch() + 1))
                : new ProducerIdentity(context.newProducerId(owner), (short) 1);
    }

    /// Returns the state with the decision, which the caller completes and passes to
    /// [#saveDecision].
    TransactionState decide(boolean isCommitted, ProducerIdentity next, DecisionCause cause) {
        if (!isCommitted && state.phase() == Phase.LEGACY_OPEN) {
            neverAborted = Optional.empty();
        }
        context.emit(
                new TransactionEffect.Decided(
                        state.transactionalId(), state.identity(), isCommitted, cause));
        return state.withDecision(isCommitted, next);
    }

    void saveDecision(TransactionState decided) {
        openSinceMs = OptionalLong.empty();
        timeoutAtMs = NEVER;
        reportedTimeoutAtMs = NEVER;
        save(decided.withOutcomes(participants.unacknowledged(decided)));
        sendOutcomes();
    }

    void endAsRequested(TransactionEvent.End end, ProducerIdentity next, Phase phase) {
        var lastEnd = new LastEnd(end.identity(), end.isCommit(), next);
        saveDecision(
                decide(end.isCommit(), next, DecisionCause.REQUESTED)
                        .withPhase(phase)
                        .withLastEnd(Optional.of(lastEnd))
                        .usedAt(context.time().wallMs()));
        context.respond(end.callId(), new TransactionResult.Ended(end.isCommit(), next));
    }

    void save(TransactionState next) {
        state = next;
        idleWriteAtMs = NEVER;
        context.write(new TransactionRecord.StateSaved(next));
        participants.writeTombstones();
    }

    /// Returns the outcome of the transaction that is open at a participant. If the participant has
    /// no outcome to acknowledge, either none of its writes was ever acknowledged to the producer,
    /// or it has lost the marker in an unclean election.
    boolean isCommitted(TransactionMessage.Query query) {
        var unacknowledged = participants.unacknowledgedBy(query.participant(), state);
        return state.outcomes().stream()
                .filter(run -> run.covers(query.producerId(), query.epoch()))
                .filter(run -> !run.keepsEpoch() || unacknowledged.contains(run))
                .findFirst()
                .map(OutcomeRun::isCommitted)
                .orElseGet(
                        () ->
                                isKnownCommit(
                                        new ProducerIdentity(query.producerId(), query.epoch())));
    }

    /// Returns whether everything that `identity` has written is known to be committed, although
    /// the outcomes are no longer stored. A legacy identity has many transactions, and a
    /// participant cannot tell which of them lost its marker, so the last end alone proves nothing
    /// about it.
    private boolean isKnownCommit(ProducerIdentity identity) {
        var last = state.lastEnd().orElse(null);
        if (last != null && last.identity().equals(identity) && !last.next().equals(identity)) {
            return last.isCommitted();
        }
        boolean isUndecided =
                state.phase() == Phase.LEGACY_OPEN && identity.equals(state.identity());
        return !isUndecided && neverAborted.equals(Optional.of(identity));
    }

    /// Calls [#onParticipantsChanged] for an acknowledgement. With many participants, a [#tick]
    /// does so instead, unless this is the last acknowledgement that is expected.
    ///
    /// @return whether the participants were scanned now
    boolean onAcknowledgement() {
        if (--expectedAcknowledgements != 0 && tryDeferScan()) {
            return false;
        }
        onParticipantsChanged();
        return true;
    }

    /// Schedules the outcomes after a grant, which may have added a participant.
    void onGranted() {
        if (!tryDeferScan()) {
            scheduleResend();
        }
    }

    private boolean tryDeferScan() {
        if (participants.count() <= MAX_COUNT_FOR_IMMEDIATE_SCAN) {
            return false;
        }
        scanAtMs = Math.min(scanAtMs, nowMs() + SCAN_DELAY_MS);
        return true;
    }

    /// Drops the outcomes that all participants have acknowledged.
    void onParticipantsChanged() {
        scanAtMs = NEVER;
        participants.removeRetired(state);
        var remaining = participants.unacknowledged(state);
        if (remaining.size() < state.outcomes().size() || participants.hasUnwrittenTombstones()) {
            state = state.withOutcomes(remaining);
            idleWriteAtMs =
                    nowMs() + (state.phase().isLegacy() ? LEGACY_IDLE_WRITE_MS : IDLE_WRITE_MS);
        }
        scheduleResend();
    }

    private void scheduleResend() {
        long delayMs = Math.max(RESEND_MS, participants.count() / RESENDS_PER_MS);
        resendAtMs =
                participants.awaitsLeaders(state) ? Math.min(resendAtMs, nowMs() + delayMs) : NEVER;
    }

    private void sendOutcomes() {
        expectedAcknowledgements = participants.sendOutcomes(state);
        resendAtMs = NEVER;
        scheduleResend();
    }

    private long nowMs() {
        return context.time().nowMs();
    }

    /// Writes all fields except the durable state.
    void pack(PackedFields out) {
        out.writeBoolean(openSinceMs.isPresent());
        openSinceMs.ifPresent(out::writeLong);
        out.writeOptional(
                neverAborted, each -> out.writeIdentity(state.identity().producerId(), each));
        out.writeLongOr(NEVER, resendAtMs);
        out.writeLongOr(NEVER, timeoutAtMs);
        out.writeLongOr(NEVER, idleWriteAtMs);
        out.writeLongOr(NEVER, scanAtMs);
        out.writeLongOr(NEVER, reportedTimeoutAtMs);
        out.writeLong(expectedAcknowledgements);
    }

    void unpack(PackedFields in) {
        openSinceMs = in.readBoolean() ? OptionalLong.of(in.readLong()) : OptionalLong.empty();
        neverAborted = in.readOptional(() -> in.readIdentity(state.identity().producerId()));
        resendAtMs = in.readLongOr(NEVER);
        timeoutAtMs = in.readLongOr(NEVER);
        idleWriteAtMs = in.readLongOr(NEVER);
        scanAtMs = in.readLongOr(NEVER);
        reportedTimeoutAtMs = in.readLongOr(NEVER);
        expectedAcknowledgements = in.readLong();
    }
}
