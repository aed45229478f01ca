// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

import dev.weir.broker.transaction.core.TransactionState.LastEnd;
import dev.weir.broker.transaction.core.TransactionState.Phase;
import dev.weir.common.ResourceOwner;
import dev.weir.replica.core.OutcomeRun;
import dev.weir.replica.core.ParticipantRegistration;
import dev.weir.replica.core.ProducerIdentity;
import dev.weir.replica.core.TransactionMessage;
import dev.weir.replica.core.TransactionRejection;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/// Makes all decisions for one transactional id.
///
/// A response that depends on the absence of a change is sent only after a commit
/// ([ShardContext#proveLeadership]).
///
/// Not thread-safe: used only on the coordinator thread.
final class TransactionalIdCoordinator {
    /// The interval at which unacknowledged outcomes are sent again.
    private static final long RESEND_MS = 200;

    /// The longest wait of a request for acknowledgements, before its client must retry.
    private static final long MAX_WAIT_MS = 3_000;

    private static final int MAX_WAITING_REQUESTS = 8;

    /// The idle time after which acknowledgements are persisted, to spare a new coordinator the
    /// work.
    private static final long IDLE_WRITE_MS = 30_000;

    /// Bounds the record of an id with an unreachable participant. Commits are refused at this
    /// size.
    private static final int MAX_OUTCOME_RUNS = 1_000;

    private static final int BASE_BYTES = 800;
    private static final int OUTCOME_RUN_BYTES = 48;
    private static final long NEVER = Long.MAX_VALUE;
    private static final long NO_CONNECTION = Long.MIN_VALUE;

    private record WaitingInit(long callId, ProducerIdentity identity, long deadlineMs) {}

    private record WaitingAdd(TransactionEvent.AddParticipants request, long deadlineMs) {}

    private final ShardContext context;
    private final ParticipantSet participants;
    private final List<WaitingInit> waitingInits = new ArrayList<>(0);
    private final List<WaitingAdd> waitingAdds = new ArrayList<>(0);
    private TransactionState state;
    private OptionalLong openSinceMs = OptionalLong.empty();

    /// The connection on which a legacy client last made a request to this coordinator.
    private long connection = NO_CONNECTION;

    /// A legacy identity whose transactions were all opened by this coordinator, and none aborted.
    private Optional<ProducerIdentity> neverAborted = Optional.empty();

    private long resendAtMs = NEVER;
    private long timeoutAtMs = NEVER;
    private long idleWriteAtMs = NEVER;

    private TransactionalIdCoordinator(
            TransactionState state, ParticipantSet participants, ShardContext context) {
        this.state = state;
        this.participants = participants;
        this.context = context;
    }

    /// Creates a transactional id and responds to its first request.
    static TransactionalIdCoordinator create(TransactionEvent.Init init, ShardContext context) {
        var identity = new ProducerIdentity(context.newProducerId(init.resourceOwner()), (short) 0);
        var instance =
                new ProducerInstance(
                        identity,
                        init.timeoutMs(),
                        init.owner(),
                        init.client(),
                        context.time().wallMs(),
                        init.resourceOwner());
        var state = TransactionState.initial(init.transactionalId(), instance);
        var created =
                new TransactionalIdCoordinator(
                        state, new ParticipantSet(init.transactionalId(), context), context);
        created.save(state);
        context.respond(init.callId(), new TransactionResult.Initialized(identity));
        return created;
    }

    /// Resumes a transactional id that was read from the log. A legacy timeout starts again.
    static TransactionalIdCoordinator load(
            TransactionState state, ParticipantSet participants, ShardContext context) {
        var loaded = new TransactionalIdCoordinator(state, participants, context);
        if (state.phase() == Phase.LEGACY_OPEN) {
            loaded.startLegacyTimeout();
        }
        return loaded;
    }

    TransactionState state() {
        return state;
    }

    OptionalLong openSinceMs() {
        return openSinceMs;
    }

    TransactionSnapshot snapshot() {
        var all = participants.all();
        var unacknowledged =
                all.stream()
                        .filter(each -> !participants.unacknowledgedBy(each, state).isEmpty())
                        .toList();
        return new TransactionSnapshot(state, openSinceMs, all, unacknowledged);
    }

    ResourceOwner resourceOwner() {
        return state.instance().resourceOwner();
    }

    /// Returns the size of an id without outcomes and participants.
    static long baseBytes(String transactionalId, String client, ResourceOwner owner) {
        return BASE_BYTES
                + 2L * (transactionalId.length() + client.length())
                + 2L * (owner.name().length() + owner.clientId().length());
    }

    long sizeBytes() {
        return baseBytes(state.transactionalId(), state.instance().client(), resourceOwner())
                + (long) OUTCOME_RUN_BYTES * state.outcomes().size()
                + participants.sizeBytes();
    }

    long deadlineMs() {
        long deadlineMs = Math.min(resendAtMs, Math.min(timeoutAtMs, idleWriteAtMs));
        if (!waitingInits.isEmpty()) {
            deadlineMs = Math.min(deadlineMs, waitingInits.getFirst().deadlineMs());
        }
        return waitingAdds.isEmpty()
                ? deadlineMs
                : Math.min(deadlineMs, waitingAdds.getFirst().deadlineMs());
    }

    // ---- requests

    void handle(TransactionEvent.Request request) {
        switch (request) {
            case TransactionEvent.Init init -> onInit(init);
            case TransactionEvent.AddParticipants add -> onAdd(add);
            case TransactionEvent.End end -> onEnd(end);
            case TransactionEvent.Abort abort -> onAbort(abort);
            case TransactionEvent.Describe(long callId, _) ->
                    context.respond(callId, new TransactionResult.Described(snapshot()));
        }
    }

    private void onInit(TransactionEvent.Init init) {
        var previous = init.previous().orElse(null);
        boolean isBehind = previous != null && !previous.equals(state.identity());
        if (previous != null && isBehind && !state.isEarlierIdentityOfInstance(previous)) {
            context.respondProven(init.callId(), new TransactionResult.Fenced(state.instance()));
            return;
        }
        if (waitingInits.size() >= MAX_WAITING_REQUESTS) {
            context.respond(init.callId(), new TransactionResult.Retry());
            return;
        }
        if (isBehind && init.owner().isEmpty() && state.phase() != Phase.EPOCH_PER_TRANSACTION) {
            // A retry. If it was delayed, another epoch would fence a legacy client (KIP-360).
            context.proveLeadership();
        } else {
            var next = decide(false, nextIdentity(), DecisionCause.INITIALIZED);
            var before = state.instance();
            var instance =
                    new ProducerInstance(
                            previous == null ? next.identity() : before.firstIdentity(),
                            init.timeoutMs(),
                            init.owner(),
                            init.client(),
                            previous == null ? context.time().wallMs() : before.startedMs(),
                            context.memory()
                                    .nextOwner(resourceOwner(), init.resourceOwner(), sizeBytes()));
            saveDecision(
                    next.withInstance(instance)
                            .withPhase(Phase.UNUSED)
                            .usedAt(context.time().wallMs()));
        }
        waitingInits.add(new WaitingInit(init.callId(), state.identity(), nowMs() + MAX_WAIT_MS));
        resumeWaiting();
    }

    private void onAdd(TransactionEvent.AddParticipants add) {
        boolean isCurrent = add.identity().equals(state.identity());
        if (!isCurrent && !state.isEarlierIdentityOfInstance(add.identity())) {
            context.respondProven(add.callId(), invalidIdentity(add.identity()));
        } else if (!isCurrent || state.phase() == Phase.LEGACY_ABORTED) {
            context.respondProven(add.callId(), new TransactionResult.Aborted());
        } else if (state.phase() == Phase.EPOCH_PER_TRANSACTION) {
            // Participants register themselves in this protocol.
            context.respondProven(add.callId(), new TransactionResult.Done());
        } else if (state.phase() == Phase.LEGACY_IDLE && add.connection() != connection) {
            // A delayed request would open a transaction without a client. Its abort would then be
            // reported to a retry of the last commit.
            connection = add.connection();
            context.respond(add.callId(), new TransactionResult.Retry());
        } else if (state.outcomes().isEmpty()) {
            addParticipants(add);
        } else if (waitingAdds.size() < MAX_WAITING_REQUESTS) {
            // A participant that has not seen the outcome would add new writes to the old
            // transaction.
            waitingAdds.add(new WaitingAdd(add, nowMs() + MAX_WAIT_MS));
        } else {
            context.respond(add.callId(), new TransactionResult.Retry());
        }
    }

    private void addParticipants(TransactionEvent.AddParticipants add) {
        var added =
                add.participants().stream()
                        .filter(each -> !participants.contains(each))
                        .distinct()
                        .toList();
        if (!participants.hasCapacityFor(added.size(), resourceOwner())) {
            context.respond(
                    add.callId(),
                    participants.exceedsMaxCount(added.size())
                            ? new TransactionResult.Overloaded("transaction participants")
                            : context.memory().refusal(resourceOwner()));
            return;
        }
        connection = add.connection();
        added.forEach(partition -> participants.register(partition, ParticipantRegistration.NONE));
        if (state.phase() == Phase.UNUSED) {
            neverAborted = Optional.of(state.identity());
        }
        if (state.phase() != Phase.LEGACY_OPEN) {
            // The last end may have this identity, and must not be mistaken for the new
            // transaction's.
            save(
                    state.withPhase(Phase.LEGACY_OPEN)
                            .withLastEnd(Optional.empty())
                            .usedAt(context.time().wallMs()));
            startLegacyTimeout();
        }
        context.respondProven(add.callId(), new TransactionResult.Done());
    }

    private void startLegacyTimeout() {
        openSinceMs = OptionalLong.of(state.lastUsedMs());
        timeoutAtMs = nowMs() + state.instance().timeoutMs();
    }

    private void onEnd(TransactionEvent.End end) {
        if (!end.identity().equals(state.identity())) {
            context.respondProven(end.callId(), pastEnd(end.identity()));
        } else if (state.phase().isLegacy()
                || (state.phase() == Phase.UNUSED && !end.acceptsNewEpoch())) {
            onLegacyEnd(end);
        } else if (end.isCommit() && state.outcomes().size() >= MAX_OUTCOME_RUNS) {
            context.respond(
                    end.callId(),
                    new TransactionResult.Overloaded("outcomes for a partition without a leader"));
        } else {
            endAsRequested(end, nextIdentity(), state.phase());
        }
    }

    private TransactionResult pastEnd(ProducerIdentity identity) {
        var last = state.lastEnd().orElse(null);
        if (last != null && last.identity().equals(identity)) {
            return new TransactionResult.Ended(last.isCommitted(), last.next());
        }
        boolean wasNeverRequested = last == null || last.identity().compareTo(identity) < 0;
        return wasNeverRequested && state.isEarlierIdentityOfInstance(identity)
                ? new TransactionResult.Ended(false, state.identity())
                : invalidIdentity(identity);
    }

    private TransactionResult invalidIdentity(ProducerIdentity identity) {
        return state.hasUsed(identity.producerId())
                ? new TransactionResult.Fenced(state.instance())
                : new TransactionResult.UnknownProducer();
    }

    private void onLegacyEnd(TransactionEvent.End end) {
        boolean isOpen = state.phase() == Phase.LEGACY_OPEN;
        boolean isAborted = state.phase() == Phase.LEGACY_ABORTED;
        if (!isOpen && (!isAborted || end.isCommit())) {
            // An empty transaction, a retry, or a commit that comes too late.
            boolean mayReportCommit =
                    state.phase() == Phase.UNUSED
                            || state.lastEnd().filter(LastEnd::isCommitted).isPresent();
            boolean isCommitted = end.isCommit() && mayReportCommit;
            context.respondProven(
                    end.callId(), new TransactionResult.Ended(isCommitted, state.identity()));
        } else if (end.connection() != connection) {
            // The request does not name its transaction, and may have been delayed on a connection
            // that the client has abandoned. Only a live client repeats it.
            connection = end.connection();
            context.respond(end.callId(), new TransactionResult.Retry());
        } else if (isOpen) {
            endAsRequested(end, state.identity(), Phase.LEGACY_IDLE);
        } else {
            save(state.withPhase(Phase.LEGACY_IDLE).usedAt(context.time().wallMs()));
            context.respond(end.callId(), new TransactionResult.Ended(false, state.identity()));
        }
    }

    private void endAsRequested(TransactionEvent.End end, ProducerIdentity next, Phase phase) {
        var lastEnd = new LastEnd(end.identity(), end.isCommit(), next);
        saveDecision(
                decide(end.isCommit(), next, DecisionCause.REQUESTED)
                        .withPhase(phase)
                        .withLastEnd(Optional.of(lastEnd))
                        .usedAt(context.time().wallMs()));
        context.respond(end.callId(), new TransactionResult.Ended(end.isCommit(), next));
    }

    private void onAbort(TransactionEvent.Abort abort) {
        // An unused id may belong to a legacy client, which a new epoch would fence. After a
        // disconnect, however, the first write may still be on its way.
        boolean isUnused = state.phase() == Phase.UNUSED && abort.cause() == DecisionCause.OPERATOR;
        long decisionCount = state.decisionCount();
        if (!isUnused && abort.identity().orElse(state.identity()).equals(state.identity())) {
            abort(abort.cause());
        }
        boolean isReported =
                abort.cause() == DecisionCause.OPERATOR && state.decisionCount() > decisionCount;
        context.respondProven(
                abort.callId(),
                isReported ? new TransactionResult.Aborted() : new TransactionResult.Done());
    }

    // ---- participants

    void onQuery(TransactionMessage.Query query) {
        var partition = query.participant();
        int order =
                new ProducerIdentity(query.producerId(), query.epoch()).compareTo(state.identity());
        if (order > 0
                || !(query.isOpen() || query.transactionalId().equals(state.transactionalId()))) {
            context.deny(query, TransactionRejection.UNKNOWN_PRODUCER, false);
        } else if (order < 0 || (state.phase() == Phase.LEGACY_ABORTED && !query.isOpen())) {
            context.deny(query, TransactionRejection.EPOCH_ENDED, isCommitted(query));
        } else if (state.phase().isLegacy()
                && !(state.phase() == Phase.LEGACY_OPEN && participants.contains(partition))) {
            context.deny(query, TransactionRejection.NOT_OPEN, isCommitted(query));
        } else if (query.requestsAbort()
                && participants.hasRegistration(partition, query.registration())) {
            abort(DecisionCause.TIMED_OUT);
        } else if (query.isOpen()
                || participants.contains(partition)
                || participants.hasCapacityFor(1, resourceOwner())) {
            grant(query);
        } else {
            context.deny(query, TransactionRejection.OVERLOADED, false);
        }
    }

    /// Returns the outcome of the transaction that is open at a participant. If the participant has
    /// no outcome to acknowledge, either none of its writes was ever acknowledged to the producer,
    /// or it has lost the marker in an unclean election.
    private boolean isCommitted(TransactionMessage.Query query) {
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

    private void grant(TransactionMessage.Query query) {
        if (state.phase() == Phase.UNUSED) {
            save(state.withPhase(Phase.EPOCH_PER_TRANSACTION));
        }
        if (!participants.hasRegistration(query.participant(), query.registration())) {
            participants.register(query.participant(), query.registration());
            context.proveLeadership();
        }
        long sinceMs = context.time().wallMs() - query.openMs();
        openSinceMs = OptionalLong.of(Math.min(sinceMs, openSinceMs.orElse(sinceMs)));
        int timeoutMs = state.instance().timeoutMs();
        if (!state.phase().isLegacy()) {
            // No participant keeps the timeout if the write is refused or its topic is deleted.
            timeoutAtMs = nowMs() + timeoutMs;
        }
        var legacySequence =
                state.phase().isLegacy()
                        ? OptionalLong.of(state.decisionCount() + 1)
                        : OptionalLong.empty();
        var grant =
                new TransactionMessage.Grant(state.transactionalId(), timeoutMs, legacySequence);
        context.emit(
                new TransactionEffect.Send(new TransactionMessage.QueryResponse(query, grant)));
        scheduleResend();
    }

    void onAcknowledgement(TransactionMessage.Acknowledgement message) {
        if (message.sequence() <= state.decisionCount()) {
            boolean mayRelease =
                    message.sequence() == state.decisionCount()
                            && state.phase() != Phase.LEGACY_OPEN;
            participants.onAcknowledgement(message, mayRelease);
            onParticipantsChanged();
        }
    }

    /// Applies a change of topics or partition leaders.
    void onTopicsChanged() {
        participants.removeDeleted();
        onParticipantsChanged();
        participants.sendOutcomes(state);
    }

    private void onParticipantsChanged() {
        var remaining = state.outcomesAfter(participants.minAcknowledgedSequence());
        if (remaining.size() < state.outcomes().size() || participants.hasUnwrittenTombstones()) {
            state = state.withOutcomes(remaining);
            idleWriteAtMs = nowMs() + IDLE_WRITE_MS;
        }
        scheduleResend();
        resumeWaiting();
    }

    private void scheduleResend() {
        resendAtMs =
                participants.awaitsLeaders(state)
                        ? Math.min(resendAtMs, nowMs() + RESEND_MS)
                        : NEVER;
    }

    /// Completes the waiting requests that can continue or have timed out.
    private void resumeWaiting() {
        while (!waitingInits.isEmpty()) {
            var first = waitingInits.getFirst();
            boolean isReady = !participants.awaitsLeaders(state);
            if (!isReady && first.deadlineMs() > nowMs()) {
                break;
            }
            waitingInits.removeFirst();
            context.respond(
                    first.callId(),
                    isReady
                            ? new TransactionResult.Initialized(first.identity())
                            : new TransactionResult.Retry());
        }
        while (!waitingAdds.isEmpty()) {
            if (state.outcomes().isEmpty()) {
                onAdd(waitingAdds.removeFirst().request());
            } else if (waitingAdds.getFirst().deadlineMs() <= nowMs()) {
                context.respond(
                        waitingAdds.removeFirst().request().callId(),
                        new TransactionResult.Retry());
            } else {
                break;
            }
        }
    }

    // ---- timeouts

    void tick() {
        if (timeoutAtMs <= nowMs()) {
            abort(DecisionCause.TIMED_OUT);
        }
        if (resendAtMs <= nowMs()) {
            sendOutcomes();
        }
        if (idleWriteAtMs <= nowMs()) {
            save(state);
        }
        resumeWaiting();
    }

    /// Aborts the open transaction if the node that holds the instance's stream has stopped.
    void onBrokersChanged(Set<UUID> liveIncarnations) {
        var instance = state.instance();
        if (instance.owner().filter(owner -> !liveIncarnations.contains(owner)).isPresent()) {
            var orphaned =
                    new ProducerInstance(
                            instance.firstIdentity(),
                            instance.timeoutMs(),
                            Optional.empty(),
                            instance.client(),
                            instance.startedMs(),
                            instance.resourceOwner());
            saveDecision(
                    decide(false, nextIdentity(), DecisionCause.DISCONNECTED)
                            .withInstance(orphaned));
        }
    }

    /// Deletes the id if it has expired. Its participants must first discard their grants.
    ///
    /// @param isEarly whether the id expires early to free memory
    /// @return whether the id was deleted
    boolean deleteIfExpired(boolean isEarly) {
        long expirationMs =
                Math.max(
                        context.settings().expirationMsOf(state.transactionalId(), isEarly),
                        state.instance().timeoutMs());
        boolean isInUse =
                openSinceMs.isPresent()
                        || !state.outcomes().isEmpty()
                        || !waitingInits.isEmpty()
                        || !waitingAdds.isEmpty();
        if (isInUse || context.time().wallMs() - state.lastUsedMs() < expirationMs) {
            return false;
        }
        if (!participants.isEmpty()) {
            saveDecision(
                    decide(false, nextIdentity(), DecisionCause.EXPIRED).withPhase(Phase.UNUSED));
            return false;
        }
        participants.writeTombstones();
        context.write(
                new TransactionRecord.Removed(
                        new TransactionRecord.StateKey(state.transactionalId())));
        return true;
    }

    // ---- decisions

    /// Aborts the open transaction without its client.
    private void abort(DecisionCause cause) {
        if (!state.phase().isLegacy()) {
            saveDecision(decide(false, nextIdentity(), cause));
        } else if (state.phase() == Phase.LEGACY_OPEN) {
            saveDecision(decide(false, state.identity(), cause).withPhase(Phase.LEGACY_ABORTED));
        }
    }

    /// Epoch 0 is reserved for an id that has never been used, which Flink relies on.
    private ProducerIdentity nextIdentity() {
        var identity = state.identity();
        return identity.epoch() < context.settings().maxEpoch()
                ? new ProducerIdentity(identity.producerId(), (short) (identity.epoch() + 1))
                : new ProducerIdentity(context.newProducerId(resourceOwner()), (short) 1);
    }

    /// Returns the state with the decision, which the caller completes and passes to
    /// [#saveDecision].
    private TransactionState decide(
            boolean isCommitted, ProducerIdentity next, DecisionCause cause) {
        if (!isCommitted && state.phase() == Phase.LEGACY_OPEN) {
            neverAborted = Optional.empty();
        }
        context.emit(
                new TransactionEffect.Decided(
                        state.transactionalId(), state.identity(), isCommitted, cause));
        return state.withDecision(isCommitted, next);
    }

    private void saveDecision(TransactionState decided) {
        openSinceMs = OptionalLong.empty();
        timeoutAtMs = NEVER;
        save(decided.withOutcomes(decided.outcomesAfter(participants.minAcknowledgedSequence())));
        sendOutcomes();
    }

    private void sendOutcomes() {
        participants.sendOutcomes(state);
        resendAtMs = NEVER;
        scheduleResend();
    }

    private void save(TransactionState next) {
        state = next;
        idleWriteAtMs = NEVER;
        context.write(new TransactionRecord.StateSaved(next));
        participants.writeTombstones();
    }

    private long nowMs() {
        return context.time().nowMs();
    }
}
