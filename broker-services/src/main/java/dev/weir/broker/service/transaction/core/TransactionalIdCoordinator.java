// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.transaction.core.TransactionState.Phase;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/// The part of the transaction coordinator that handles one transactional id. It initializes
/// producers, and checks that each request has the current *identity* (producer id and epoch). It
/// then passes the request to one of two [TransactionProtocol]s. Clients with KIP-890 part 2 get a
/// new epoch for each transaction, and older (*legacy*) clients keep their epoch.
///
/// The *participants* of a transaction are the partitions and groups that it writes to. Before a
/// participant accepts the producer's writes, it asks the coordinator for permission, called a
/// *grant*.
///
/// Initializing a producer aborts any open transaction, assigns a new identity, and sets the
/// [Phase] to `UNUSED`. The table shows how other events with the current identity are handled. A
/// phase name in a cell is the next phase; in all other cases, the phase stays the same.
///
/// | Phase | Add participants | Ask for a grant | Commit or abort | Timeout |
/// |---|---|---|---|---|
/// | `UNUSED` | `LEGACY_OPEN` | `EPOCH_PER_TRANSACTION` | New identity, unless legacy client | |
/// | `EPOCH_PER_TRANSACTION` | | Granted | New identity | New identity |
/// | `LEGACY_IDLE` | `LEGACY_OPEN` | Denied | Repeats the last response | |
/// | `LEGACY_OPEN` | | Granted to added participants | `LEGACY_IDLE` | `LEGACY_ABORTED` |
/// | `LEGACY_ABORTED` | Refused | Denied | `LEGACY_IDLE` after an abort | |
///
/// Another node may have become the coordinator without this node knowing. Before sending a
/// response that relies on its state being current, this node therefore proves that it is still the
/// leader by committing a write to the log ([ShardContext#proveLeadership]).
///
/// To save heap, this object is usually serialized after each event and recreated for the next.
/// [#pack] must therefore save every field, including those of nested objects.
///
/// Not thread-safe: used only on the coordinator thread.
final class TransactionalIdCoordinator {

    /// The longest wait of a request for acknowledgements, before its client must retry.
    private static final long MAX_WAIT_MS = 3_000;

    private static final int MAX_WAITING_REQUESTS = 8;

    private static final int BASE_BYTES = 800;
    private static final int OUTCOME_RUN_BYTES = 48;

    /// An id with more participants or outcomes is not packed, because each of its many events
    /// would copy all of them.
    private static final int MAX_PACKED_PARTS = 16;

    /// Replaces the description of a client for which its owner's share has no room.
    static final String UNRECORDED_CLIENT = "another client";

    private record WaitingInit(long callId, ProducerIdentity identity, long deadlineMs) {}

    private record WaitingAdd(TransactionEvent.AddParticipants request, long deadlineMs) {}

    private final ShardContext context;
    private final ParticipantSet participants;
    private final TransactionDecisions decisions;
    private final LegacyProtocol legacy;
    private final List<WaitingInit> waitingInits = new ArrayList<>(0);
    private final List<WaitingAdd> waitingAdds = new ArrayList<>(0);

    private TransactionalIdCoordinator(
            TransactionState state, ParticipantSet participants, ShardContext context) {
        this.decisions = new TransactionDecisions(state, participants, context);
        this.legacy = new LegacyProtocol(decisions, participants, context);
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
        created.decisions.save(state);
        context.respond(init.callId(), new TransactionResult.Initialized(identity));
        return created;
    }

    /// Resumes a transactional id that was read from the log. A legacy timeout starts again.
    static TransactionalIdCoordinator load(
            TransactionState state, ParticipantSet participants, ShardContext context) {
        return new TransactionalIdCoordinator(state, participants, context);
    }

    /// Restores an id from its state and the result of [#pack].
    static TransactionalIdCoordinator unpack(
            TransactionState state, PackedFields in, ShardContext context) {
        var restored = load(state, new ParticipantSet(state.transactionalId(), context), context);
        restored.participants.unpack(in);
        restored.decisions.unpack(in);
        restored.legacy.unpack(in);
        return restored;
    }

    /// Writes everything except [#state]. The id must be [packable][#isPackable].
    void pack(PackedFields out) {
        participants.pack(out);
        decisions.pack(out);
        legacy.pack(out);
    }

    boolean isPackable() {
        return waitingInits.isEmpty()
                && waitingAdds.isEmpty()
                && state().outcomes().size() <= MAX_PACKED_PARTS
                && participants.sizeBytes() <= MAX_PACKED_PARTS * ParticipantSet.PARTICIPANT_BYTES;
    }

    /// Returns whether a transaction is open or ending, or a request is waiting.
    boolean isInUse() {
        return openSinceMs().isPresent()
                || !state().outcomes().isEmpty()
                || !waitingInits.isEmpty()
                || !waitingAdds.isEmpty();
    }

    ParticipantSet participants() {
        return participants;
    }

    TransactionState state() {
        return decisions.state();
    }

    OptionalLong openSinceMs() {
        return decisions.openSinceMs();
    }

    TransactionSnapshot snapshot() {
        var all = participants.all();
        var unacknowledged =
                all.stream()
                        .filter(each -> !participants.unacknowledgedBy(each, state()).isEmpty())
                        .toList();
        return new TransactionSnapshot(state(), openSinceMs(), all, unacknowledged);
    }

    ResourceOwner resourceOwner() {
        return state().instance().resourceOwner();
    }

    /// Returns the size of an id without outcomes and participants.
    static long baseBytes(String transactionalId, String client, ResourceOwner owner) {
        return BASE_BYTES
                + 2L * (transactionalId.length() + client.length())
                + 2L * (owner.name().length() + owner.clientId().length());
    }

    /// Returns the estimated heap usage while the id is not packed, which also bounds its records.
    long sizeBytes() {
        return baseBytes(state().transactionalId(), state().instance().client(), resourceOwner())
                + (long) OUTCOME_RUN_BYTES * state().outcomes().size()
                + participants.sizeBytes();
    }

    long deadlineMs() {
        long deadlineMs = decisions.deadlineMs();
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
        boolean isBehind = previous != null && !previous.equals(state().identity());
        if (previous != null && isBehind && !state().isEarlierIdentityOfInstance(previous)) {
            context.respondProven(init.callId(), new TransactionResult.Fenced(state().instance()));
            return;
        }
        if (waitingInits.size() >= MAX_WAITING_REQUESTS) {
            context.respond(init.callId(), new TransactionResult.Retry());
            return;
        }
        if (isBehind && init.owner().isEmpty() && state().phase() != Phase.EPOCH_PER_TRANSACTION) {
            // A retry. If it was delayed, another epoch would fence a legacy client (KIP-360).
            context.proveLeadership();
        } else {
            var next = decisions.decide(false, decisions.nextIdentity(), DecisionCause.INITIALIZED);
            var before = state().instance();
            var owner =
                    context.memory().nextOwner(resourceOwner(), init.resourceOwner(), sizeBytes());
            boolean hasRoom =
                    init.client().equals(before.client())
                            || context.memory().admitsNewClient(owner);
            var instance =
                    new ProducerInstance(
                            previous == null ? next.identity() : before.firstIdentity(),
                            init.timeoutMs(),
                            init.owner(),
                            hasRoom ? init.client() : UNRECORDED_CLIENT,
                            previous == null ? context.time().wallMs() : before.startedMs(),
                            owner);
            decisions.saveDecision(
                    next.withInstance(instance)
                            .withPhase(Phase.UNUSED)
                            .usedAt(context.time().wallMs()));
        }
        waitingInits.add(new WaitingInit(init.callId(), state().identity(), nowMs() + MAX_WAIT_MS));
        resumeWaiting();
    }

    private void onAdd(TransactionEvent.AddParticipants add) {
        if (!add.identity().equals(state().identity())) {
            context.respondProven(
                    add.callId(),
                    state().isEarlierIdentityOfInstance(add.identity())
                            ? new TransactionResult.Aborted()
                            : invalidIdentity(add.identity()));
            return;
        }
        var protocol = state().phase() == Phase.UNUSED ? legacy : protocol();
        if (protocol.tryAdd(add)) {
            return;
        }
        if (waitingAdds.size() < MAX_WAITING_REQUESTS) {
            waitingAdds.add(new WaitingAdd(add, nowMs() + MAX_WAIT_MS));
        } else {
            context.respond(add.callId(), new TransactionResult.Retry());
        }
    }

    private void onEnd(TransactionEvent.End end) {
        if (!end.identity().equals(state().identity())) {
            context.respondProven(end.callId(), pastEnd(end.identity()));
        } else if (state().phase() == Phase.UNUSED && !end.acceptsNewEpoch()) {
            legacy.end(end);
        } else {
            protocol().end(end);
        }
    }

    private TransactionProtocol protocol() {
        return state().phase().isLegacy()
                ? legacy
                : new EpochPerTransactionProtocol(decisions, context);
    }

    private TransactionResult pastEnd(ProducerIdentity identity) {
        var last = state().lastEnd().orElse(null);
        if (last != null && last.identity().equals(identity)) {
            return new TransactionResult.Ended(last.isCommitted(), last.next());
        }
        boolean wasNeverRequested = last == null || last.identity().compareTo(identity) < 0;
        return wasNeverRequested && state().isEarlierIdentityOfInstance(identity)
                ? new TransactionResult.Ended(false, state().identity())
                : invalidIdentity(identity);
    }

    private TransactionResult invalidIdentity(ProducerIdentity identity) {
        return state().hasUsed(identity.producerId())
                ? new TransactionResult.Fenced(state().instance())
                : new TransactionResult.UnknownProducer();
    }

    private void onAbort(TransactionEvent.Abort abort) {
        // An unused id may belong to a legacy client, which a new epoch would fence. After a
        // disconnect, however, the first write may still be on its way.
        boolean isUnused =
                state().phase() == Phase.UNUSED && abort.cause() == DecisionCause.OPERATOR;
        long decisionCount = state().decisionCount();
        if (!isUnused && abort.identity().orElse(state().identity()).equals(state().identity())) {
            protocol().abort(abort.cause());
        }
        boolean isReported =
                abort.cause() == DecisionCause.OPERATOR && state().decisionCount() > decisionCount;
        context.respondProven(
                abort.callId(),
                isReported ? new TransactionResult.Aborted() : new TransactionResult.Done());
    }

    // ---- participants

    void onQuery(TransactionMessage.Query query) {
        var partition = query.participant();
        int order =
                new ProducerIdentity(query.producerId(), query.epoch())
                        .compareTo(state().identity());
        var rejection =
                order < 0
                        ? Optional.of(TransactionRejection.EPOCH_ENDED)
                        : protocol().rejectionOf(query);
        if (order > 0
                || !(query.isOpen() || query.transactionalId().equals(state().transactionalId()))) {
            context.deny(query, TransactionRejection.UNKNOWN_PRODUCER, false);
        } else if (rejection.isPresent()) {
            context.deny(query, rejection.get(), decisions.isCommitted(query));
        } else if (showsTimeout(query)) {
            protocol().abort(DecisionCause.TIMED_OUT);
        } else if (query.isOpen()
                || participants.contains(partition)
                || participants.hasCapacityFor(1, resourceOwner())) {
            grant(query);
        } else {
            context.deny(query, TransactionRejection.OVERLOADED, false);
        }
    }

    /// A participant registers and starts its timeout again after each election and rejected write,
    /// which a full disk can cause without end. Its earlier reports then decide.
    private boolean showsTimeout(TransactionMessage.Query query) {
        return participants.hasRegistration(query.participant(), query.registration())
                ? query.requestsAbort()
                : decisions.hasReportedAgeTimedOut();
    }

    private void grant(TransactionMessage.Query query) {
        var legacySequence = protocol().beginGrant(query);
        if (!participants.hasRegistration(query.participant(), query.registration())) {
            participants.register(query.participant(), query.registration());
            context.proveLeadership();
        }
        decisions.markOpen(context.time().wallMs() - query.openMs());
        int timeoutMs = state().instance().timeoutMs();
        var grant =
                new TransactionMessage.Grant(state().transactionalId(), timeoutMs, legacySequence);
        context.emit(
                new TransactionEffect.Send(new TransactionMessage.QueryResponse(query, grant)));
        decisions.onGranted();
    }

    void onAcknowledgement(TransactionMessage.Acknowledgement message) {
        if (message.sequence() <= state().decisionCount()) {
            boolean mayRelease =
                    message.sequence() == state().decisionCount()
                            && state().phase() != Phase.LEGACY_OPEN;
            participants.onAcknowledgement(message, mayRelease);
            if (decisions.onAcknowledgement()) {
                resumeWaiting();
            }
        }
    }

    /// Applies a change of topics or partition leaders.
    void onTopicsChanged() {
        participants.removeDeleted();
        decisions.onParticipantsChanged();
        resumeWaiting();
        participants.sendOutcomes(state());
    }

    /// Applies the deletion of topics, if it concerns this id.
    void onTopicsDeleted() {
        if (participants.hasDeleted()) {
            onTopicsChanged();
        }
    }

    /// Completes the waiting requests that can continue or have timed out.
    private void resumeWaiting() {
        while (!waitingInits.isEmpty()) {
            var first = waitingInits.getFirst();
            boolean isReady = participants.areOutcomesVisible(state());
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
            if (!state().hasLegacyOutcome()) {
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
        if (decisions.hasTimedOut()) {
            protocol().abort(DecisionCause.TIMED_OUT);
        }
        decisions.tick();
        resumeWaiting();
    }

    /// Aborts the open transaction if the node that holds the instance's stream has stopped.
    void onBrokersChanged(Set<UUID> liveIncarnations) {
        var instance = state().instance();
        if (instance.owner().filter(owner -> !liveIncarnations.contains(owner)).isPresent()) {
            var orphaned =
                    new ProducerInstance(
                            instance.firstIdentity(),
                            instance.timeoutMs(),
                            Optional.empty(),
                            instance.client(),
                            instance.startedMs(),
                            instance.resourceOwner());
            decisions.saveDecision(
                    decisions
                            .decide(false, decisions.nextIdentity(), DecisionCause.DISCONNECTED)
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
                        context.settings().expirationMsOf(state().transactionalId(), isEarly),
                        state().instance().timeoutMs());
        if (isInUse() || context.time().wallMs() - state().lastUsedMs() < expirationMs) {
            return false;
        }
        if (!participants.isEmpty()) {
            decisions.saveDecision(
                    decisions
                            .decide(false, decisions.nextIdentity(), DecisionCause.EXPIRED)
                            .withPhase(Phase.UNUSED));
            return false;
        }
        participants.writeTombstones();
        context.write(
                new TransactionRecord.Removed(
                        new TransactionRecord.StateKey(state().transactionalId())));
        return true;
    }

    private long nowMs() {
        return context.time().nowMs();
    }
}
