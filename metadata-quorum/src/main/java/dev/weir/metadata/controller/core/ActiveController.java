// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandOutcome.NotController;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandOutcome.Unknown;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerEffect.Activated;
import dev.weir.metadata.controller.core.ControllerEffect.Deactivated;
import dev.weir.metadata.controller.core.ControllerEffect.Propose;
import dev.weir.metadata.controller.core.ControllerEffect.Reply;
import dev.weir.metadata.controller.core.ControllerEvent.BecameLeader;
import dev.weir.metadata.controller.core.ControllerEvent.CommandReceived;
import dev.weir.metadata.controller.core.ControllerEvent.EntryApplied;
import dev.weir.metadata.controller.core.ControllerEvent.HeartbeatReceived;
import dev.weir.metadata.controller.core.ControllerEvent.LostLeadership;
import dev.weir.metadata.controller.core.ControllerEvent.ProbeFinished;
import dev.weir.metadata.controller.core.ControllerEvent.ProposalFailed;
import dev.weir.metadata.controller.core.ControllerEvent.StreamClosed;
import dev.weir.metadata.controller.core.ControllerEvent.StreamOpened;
import dev.weir.metadata.controller.core.ControllerEvent.Tick;
import dev.weir.metadata.image.ApplyResult.Applied;
import dev.weir.metadata.image.ApplyResult.Skipped;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;

/// The controller of the node that leads the quorum: decides against its pending image, proposes
/// batches, and answers callers once those have applied (ADR 0005).
///
/// ```
///              BecameLeader                 own ControllerActivated applied
///   Standby ─────────────────▶ Activating ───────────────────────────────▶ Active
///      ▲                           ▲                                         │
///      │ LostLeadership            └─ Renounced ◀─ proposal refused, failed, ┘
///      └──── from every state          (waits)     skipped: pending image dropped
/// ```
///
/// **Threading:** none of its own; one event at a time, all state is owned by the caller.
///
/// **Bound:** proposals in flight and commands that wait have maxima in [ControllerSettings];
/// beyond them commands are refused as [Code#BUSY].
public final class ActiveController {

    /// What the node is in the quorum's eyes.
    private sealed interface Phase {

        /// Another node leads, or none.
        record Standby() implements Phase {}

        /// The activation is proposed. Nothing is decided.
        record Activating(long term, long activationId) implements Phase {}

        /// The activation applied here, and nothing went wrong since.
        record Active(long term, PendingProposals pending) implements Phase {}

        /// An activation was given up; the next one is due.
        record Waiting(long term, long untilMs) implements Phase {}
    }

    /// Nothing was decided. Who leads is known to the shell, which adds it.
    private static final CommandOutcome NOT_CONTROLLER = new NotController(OptionalInt.empty());

    private static final CommandOutcome LEADERSHIP_LOST =
            new Unknown("leadership was lost while it was on its way");

    private final ControllerSettings settings;
    private final ConfigValidator configValidator;
    private final BrokerHeartbeatManager sessions;
    private final DuplicateRegistrationGuard guard;
    private final ReportedLogEnds logEnds = new ReportedLogEnds();
    private final FaultyReplicaTracker faults = new FaultyReplicaTracker();
    private final UnconfirmedLeaders unconfirmedLeaders = new UnconfirmedLeaders();
    private final PreferredLeaderBalancer balancer = new PreferredLeaderBalancer();
    private final ArrayDeque<CommandReceived> waiting = new ArrayDeque<>();

    private Phase phase = new Phase.Standby();
    private ClusterImage applied = ClusterImage.EMPTY;

    /// Whether something happened that any partition may have to follow.
    private boolean isMaintenanceDue;

    /// Partitions that changed, and nothing else did: only they may have to follow. With many
    /// partitions a look at all of them for each change is most of what a controller does.
    private final TreeSet<TopicIdPartition> changedPartitions = new TreeSet<>();

    /// @param settings times and limits
    /// @param configValidator the keys that exist
    public ActiveController(ControllerSettings settings, ConfigValidator configValidator) {
        this.settings = settings;
        this.configValidator = configValidator;
        sessions = new BrokerHeartbeatManager(settings);
        guard = new DuplicateRegistrationGuard(settings);
    }

    /// Reacts to one event.
    ///
    /// @param event what happened
    /// @param nowMs monotonic time in milliseconds; never falls
    /// @return what to do, in order
    public List<ControllerEffect> handle(ControllerEvent event, long nowMs) {
        var effects = new ArrayList<ControllerEffect>();
        switch (event) {
            case BecameLeader(var term, var image) -> onBecameLeader(term, image, nowMs, effects);
            case LostLeadership _ -> onLostLeadership(effects);
            case EntryApplied entry -> onEntryApplied(entry, nowMs, effects);
            case ProposalFailed failed -> onProposalFailed(failed, nowMs, effects);
            case CommandReceived command -> receive(command, effects);
            case StreamOpened(var nodeId, var incarnation) -> {
                sessions.onStreamOpened(nodeId, incarnation, nowMs);
                isMaintenanceDue = true;
            }
            case HeartbeatReceived heartbeat -> {
                guard.onHeartbeat(heartbeat.nodeId(), heartbeat.incarnation());
                isMaintenanceDue |=
                        sessions.onHeartbeat(heartbeat, latestImage().brokers(), nowMs)
                                || unconfirmedLeaders.hasPending();
            }
            case StreamClosed(var nodeId, var incarnation) ->
                    sessions.onStreamClosed(nodeId, incarnation, latestImage().brokers(), nowMs)
                            .filter(_ -> !(phase instanceof Phase.Standby))
                            .ifPresent(effects::add);
            case ProbeFinished probe -> {
                sessions.onProbeFinished(probe)
                        .ifPresent(ended -> onConnectionRefused(ended, effects));
                isMaintenanceDue = true;
            }
            case ControllerEvent.IdentifyFinished result -> onIdentified(result, effects);
            case Tick _ -> tick(nowMs, effects);
        }
        runMaintenance(effects);
        return effects;
    }

    /// Whether decisions are being made: an own activation has applied and was not given up.
    public boolean isActive() {
        return phase instanceof Phase.Active;
    }

    /// Returns the brokers that should take over if this controller runs on `nodeId`. The set is
    /// empty unless that node is stuck in garbage collection and others are healthy.
    public SortedSet<Integer> successorsOf(int nodeId) {
        return sessions.successorsOf(nodeId, latestImage().brokers());
    }

    /// Returns how long the work of `nodeId` may wait before that broker is slow compared with the
    /// others, in milliseconds. It is 0 if the others are fast or unknown.
    public long toleratedWorkMs(int nodeId) {
        return sessions.toleratedWorkMs(nodeId);
    }

    /// Whether time brings nothing: another node leads, or none.
    public boolean isStandby() {
        return phase instanceof Phase.Standby;
    }

    private void onBecameLeader(
            long term, ClusterImage image, long nowMs, List<ControllerEffect> effects) {
        abortActivation("leads again", effects);
        applied = image;
        // The shell tells of every open stream again; those that were heard before may be gone.
        sessions.clear();
        sessions.start(nowMs);
        activate(term, effects);
    }

    private void onLostLeadership(List<ControllerEffect> effects) {
        abortActivation("lost leadership", effects);
        phase = new Phase.Standby();
        sessions.clear();
        logEnds.clear();
        faults.clear();
        changedPartitions.clear();
    }

    private void activate(long term, List<ControllerEffect> effects) {
        var activationId = applied.activation().activationId() + 1;
        phase = new Phase.Activating(term, activationId);
        var batch = MetadataBatch.activation(term, activationId);
        effects.add(new Propose(term, batch, MetadataBatchCodec.encode(batch)));
    }

    /// Gives up the activation. Callers whose proposals are on their way cannot be told what became
    /// of them; those who only wait have changed nothing.
    private void abortActivation(String reason, List<ControllerEffect> effects) {
        if (phase instanceof Phase.Active(_, var pending)) {
            pending.proposerIds().forEach(id -> effects.add(new Reply(id, LEADERSHIP_LOST)));
            pending.attachedIds().forEach(id -> effects.add(new Reply(id, NOT_CONTROLLER)));
        }
        waiting.forEach(c -> effects.add(new Reply(c.commandId(), NOT_CONTROLLER)));
        waiting.clear();
        guard.clear().forEach(id -> effects.add(new Reply(id, NOT_CONTROLLER)));
        if (!(phase instanceof Phase.Standby)) {
            effects.add(new Deactivated(reason));
        }
    }

    private void renounce(long term, String reason, long nowMs, List<ControllerEffect> effects) {
        abortActivation(reason, effects);
        phase = new Phase.Waiting(term, nowMs + settings.reactivateDelayMs());
    }

    private void tick(long nowMs, List<ControllerEffect> effects) {
        var ended = sessions.tick(latestImage().brokers(), nowMs);
        effects.addAll(ended);
        isMaintenanceDue |= !ended.isEmpty();
        guard.tick(latestImage().brokers(), sessions.liveBrokers(latestImage().brokers()));
        if (phase instanceof Phase.Waiting(var term, var untilMs) && nowMs >= untilMs) {
            activate(term, effects);
        }
        if (phase instanceof Phase.Active(var term, var pending)
                && pending.hasCapacity()
                && balancer.isDue(pending.image(), nowMs)) {
            propose(balancer.tick(context(pending), nowMs), term, pending, effects);
        }
    }

    private void onEntryApplied(EntryApplied entry, long nowMs, List<ControllerEffect> effects) {
        if (entry.result() instanceof Applied(var image, var delta)) {
            applied = image;
            unconfirmedLeaders.onApplied(image, delta);
            logEnds.onApplied(image, delta);
        }
        switch (phase) {
            case Phase.Activating(var term, var activationId) -> {
                if (entry.term() == term
                        && entry.batch().isActivation()
                        && entry.batch().activationId() == activationId) {
                    onActivationApplied(term, entry, nowMs, effects);
                }
            }
            case Phase.Active(var term, var pending) ->
                    onProposalApplied(term, pending, entry, nowMs, effects);
            case Phase.Standby _, Phase.Waiting _ -> {}
        }
    }

    private void onActivationApplied(
            long term, EntryApplied entry, long nowMs, List<ControllerEffect> effects) {
        switch (entry.result()) {
            case Skipped(var reason) ->
                    renounce(term, "activation skipped: " + reason, nowMs, effects);
            case Applied(var image, _) -> {
                phase = new Phase.Active(term, new PendingProposals(image, settings));
                effects.add(new Activated(term, entry.batch().activationId()));
                unconfirmedLeaders.start(image);
                balancer.start(nowMs);
                effects.addAll(sessions.probeUnknown(image.brokers(), nowMs));
                isMaintenanceDue = true;
                decideWaiting(effects);
            }
        }
    }

    private void onProposalApplied(
            long term,
            PendingProposals pending,
            EntryApplied entry,
            long nowMs,
            List<ControllerEffect> effects) {
        var isOurs = entry.term() == term && entry.batch().activationId() == pending.activationId();
        switch (entry.result()) {
            case Skipped(var reason) when isOurs && !entry.batch().isActivation() ->
                    renounce(term, "proposal skipped: " + reason, nowMs, effects);
            case Skipped _ -> {}
            case Applied _ when isOurs -> {
                pending.onApplied(entry.batch().seq())
                        .forEach(
                                reply ->
                                        effects.add(
                                                new Reply(
                                                        reply.commandId(),
                                                        reply.outcome(entry.index()))));
                decideWaiting(effects);
            }
            case Applied _ -> renounce(term, "another activation applied", nowMs, effects);
        }
    }

    private void onProposalFailed(
            ProposalFailed failed, long nowMs, List<ControllerEffect> effects) {
        switch (phase) {
            case Phase.Activating(var term, var activationId)
                    when failed.activationId() == activationId && failed.seq() == 0 ->
                    renounce(term, "activation failed: " + failed.reason(), nowMs, effects);
            case Phase.Active(var term, var pending)
                    when failed.activationId() == pending.activationId()
                            && pending.isInFlight(failed.seq()) ->
                    renounce(term, "proposal failed: " + failed.reason(), nowMs, effects);
            case Phase.Standby _, Phase.Activating _, Phase.Active _, Phase.Waiting _ -> {}
        }
    }

    private void onConnectionRefused(ControllerEffect ended, List<ControllerEffect> effects) {
        effects.add(ended);
        if (ended instanceof ControllerEffect.SessionEnded(var nodeId, var incarnation, _)) {
            guard.onConnectionRefused(nodeId, incarnation);
        }
    }

    /// Resumes the registration that waited for this probe.
    private void onIdentified(
            ControllerEvent.IdentifyFinished result, List<ControllerEffect> effects) {
        var brokers = latestImage().brokers();
        var verdict =
                guard.onProbeFinished(
                        result.probeId(),
                        result.occupant(),
                        brokers,
                        sessions.liveBrokers(brokers));
        if (verdict.isEmpty()) {
            return;
        }
        switch (verdict.get()) {
            case DuplicateRegistrationGuard.Verdict.Admit(var received) ->
                    receive(received, effects);
            case DuplicateRegistrationGuard.Verdict.Retry(var id, var rejection) ->
                    effects.add(new Reply(id, new Rejected(rejection, applied.offset())));
            case DuplicateRegistrationGuard.Verdict.Reject(var id, var nodeId, var rejection) -> {
                effects.add(new ControllerEffect.RegistrationRejected(nodeId, rejection));
                effects.add(new Reply(id, new Rejected(rejection, applied.offset())));
            }
        }
    }

    private void receive(CommandReceived command, List<ControllerEffect> effects) {
        switch (phase) {
            case Phase.Standby _ -> effects.add(new Reply(command.commandId(), NOT_CONTROLLER));
            case Phase.Activating _, Phase.Waiting _ -> enqueue(command, effects);
            case Phase.Active(var term, var pending) -> {
                if (waiting.isEmpty() && pending.hasCapacity()) {
                    decide(command, term, pending, effects);
                } else {
                    enqueue(command, effects);
                }
            }
        }
    }

    private void enqueue(CommandReceived command, List<ControllerEffect> effects) {
        if (waiting.size() < settings.maxWaitingCommands()) {
            waiting.add(command);
        } else {
            var rejection =
                    new CommandRejection(Code.BUSY, "too many commands wait for the controller");
            effects.add(new Reply(command.commandId(), new Rejected(rejection, applied.offset())));
        }
    }

    private void decideWaiting(List<ControllerEffect> effects) {
        while (phase instanceof Phase.Active(var term, var pending)
                && !waiting.isEmpty()
                && pending.hasCapacity()) {
            decide(waiting.remove(), term, pending, effects);
        }
    }

    private void decide(
            CommandReceived received,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        var context = context(pending);
        var interception =
                guard.intercept(received, context.image().brokers(), context.connectedBrokers());
        if (interception.isPresent()) {
            effects.add(interception.get());
            return;
        }
        var id = received.commandId();
        switch (CommandDispatcher.decide(received.command(), context)) {
            case ControllerDecision.Reject(var rejection) ->
                    reply(
                            id,
                            new PendingProposals.DeferredReply.Reject(id, rejection),
                            pending,
                            effects);
            case ControllerDecision.Accept(var records, var result) when records.isEmpty() -> {
                switch (received.command()) {
                    case ControllerCommand.ReportLogEnds report -> {
                        LogEndReportDecider.record(report, context);
                        isMaintenanceDue = true;
                    }
                    case ControllerCommand.ReportFaultyReplicas report ->
                            isMaintenanceDue |= faults.put(report);
                    default -> {
                        // It changed nothing.
                    }
                }
                reply(id, new PendingProposals.DeferredReply.Commit(id, result), pending, effects);
            }
            case ControllerDecision.Accept(var records, var result) -> {
                var batch = pending.nextBatch(records, received.command().requestedBy());
                var encoded = MetadataBatchCodec.encode(batch);
                if (encoded.length > MetadataBatch.MAX_BYTES) {
                    var rejection =
                            new CommandRejection(
                                    Code.LIMIT_EXCEEDED,
                                    "the change takes "
                                            + encoded.length
                                            + " bytes, more than one batch holds");
                    reply(
                            id,
                            new PendingProposals.DeferredReply.Reject(id, rejection),
                            pending,
                            effects);
                } else {
                    pending.propose(
                            batch,
                            encoded.length,
                            new PendingProposals.DeferredReply.Commit(id, result));
                    effects.add(new Propose(term, batch, encoded));
                    markChanged(records);
                }
            }
        }
    }

    /// An answer that proposes nothing rests on the pending image all the same: it waits for what
    /// is in flight.
    private void reply(
            long commandId,
            PendingProposals.DeferredReply reply,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        if (!pending.attach(reply)) {
            effects.add(new Reply(commandId, reply.outcome(applied.offset())));
        }
    }

    private void markChanged(List<MetadataRecord> records) {
        for (var record : records) {
            if (record instanceof PartitionChanged change) {
                changedPartitions.add(new TopicIdPartition(change.topicId(), change.partition()));
            } else {
                isMaintenanceDue = true;
            }
        }
        isMaintenanceDue |= unconfirmedLeaders.hasPending();
    }

    /// Proposes what the controller decides by itself, as long as there is something and room.
    private void runMaintenance(List<ControllerEffect> effects) {
        while ((isMaintenanceDue || !changedPartitions.isEmpty())
                && phase instanceof Phase.Active(var term, var pending)
                && pending.hasCapacity()) {
            var context = context(pending);
            List<MetadataRecord> records =
                    isMaintenanceDue
                            ? ControllerMaintenance.nextBatch(
                                    context,
                                    sessions.expiredBrokers(context.image().brokers()),
                                    unconfirmedLeaders.confirmedPartitions(
                                            context.image(), sessions))
                            : ControllerMaintenance.reconcilePartitions(context, changedPartitions);
            changedPartitions.clear();
            if (records.isEmpty()) {
                isMaintenanceDue = false;
                return;
            }
            propose(records, term, pending, effects);
            markChanged(records);
        }
    }

    /// Proposes what nobody waits for.
    private static void propose(
            List<MetadataRecord> records,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        if (records.isEmpty()) {
            return;
        }
        var batch = pending.nextBatch(records, Optional.empty());
        var encoded = MetadataBatchCodec.encode(batch);
        if (encoded.length > MetadataBatch.MAX_BYTES) {
            throw new IllegalStateException(
                    records.size() + " records of upkeep take " + encoded.length + " bytes");
        }
        pending.propose(batch, encoded.length);
        effects.add(new Propose(term, batch, encoded));
    }

    private DecisionContext context(PendingProposals pending) {
        var image = pending.image();
        return new DecisionContext(
                image,
                sessions.liveBrokers(image.brokers()),
                sessions.unfitBrokers(image.brokers()),
                logEnds,
                faults,
                settings,
                configValidator);
    }

    /// The newest image that this node knows: the pending one while it decides.
    private ClusterImage latestImage() {
        return phase instanceof Phase.Active(_, var pending) ? pending.image() : applied;
    }
}
