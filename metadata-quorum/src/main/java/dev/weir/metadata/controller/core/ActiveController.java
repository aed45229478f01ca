// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.baseline.BaselineMigration;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandOutcome.NotController;
import dev.weir.metadata.controller.core.CommandOutcome.Rejected;
import dev.weir.metadata.controller.core.CommandOutcome.Unknown;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterPartition;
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
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.RemoteLogRecord;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;

/// The state machine of the cluster controller, which is active on the quorum leader. Turns
/// commands into batches of metadata records, proposes them to the quorum, and responds once they
/// are applied (ADR 0005).
///
/// Commands are checked against the pending image: the applied metadata plus the proposals in
/// flight. A new leader first commits an activation record, and makes no decisions until that is
/// applied and [RollbackGuard] allows it.
///
/// ```
///              BecameLeader                 own ControllerActivated applied
///   Standby ─────────────────▶ Activating ───────────────────────────────▶ Active
///      ▲                           ▲                                         │
///      │ LostLeadership            └── Waiting ◀── proposal failed or was ───┘
///      └──── from every state                      skipped: pending image dropped
/// ```
///
/// Each batch names its activation and has a sequence number, and voters skip a batch unless it is
/// the next one of the current activation. A proposal that Ratis reports as failed may take effect
/// anyway. The controller then cannot know the state of the metadata, so it starts a new
/// activation.
///
/// Large requests must be cheap too, so a request that creates 300 topics arrives here as one
/// command (ADR 0053).
///
/// Not thread-safe: the caller passes one event at a time.
///
/// [ControllerSettings] limits the proposals in flight and the waiting commands. Further commands
/// are rejected with [Code#BUSY].
public final class ActiveController {

    /// The controller's lifecycle state.
    private sealed interface Phase {

        /// This node is not the quorum leader.
        record Standby() implements Phase {}

        /// The activation record is proposed but not yet applied. Commands are queued.
        record Activating(long term, long activationId) implements Phase {}

        /// The activation record is applied, and no proposal has failed since.
        record Active(long term, PendingProposals pending) implements Phase {}

        /// An activation was abandoned. The next one starts at `untilMs`.
        record Waiting(long term, long untilMs) implements Phase {}
    }

    /// The outcome of a command that had no effect. The event loop adds the leader hint.
    private static final CommandOutcome NOT_CONTROLLER = new NotController(OptionalInt.empty());

    private static final CommandOutcome LEADERSHIP_LOST =
            new Unknown("the controller lost leadership while the change was being committed");

    /// The number of proposals in flight from which single ISR changes wait, and then share a
    /// batch. They come in bursts from many leaders.
    static final int MAX_PROPOSALS_BEFORE_SHARING = 16;

    /// Leaves a margin, because voters compress a batch again for observers, and their version of
    /// zlib may differ.
    private static final int MAX_COMPRESSED_BYTES = MetadataBatch.MAX_BYTES / 4 * 3;

    private final ControllerSettings settings;
    private final ConfigValidator configValidator;
    private final Supplier<UUID> timelineIds;
    private final BrokerHeartbeatManager sessions;
    private final DuplicateRegistrationGuard guard;
    private final RollbackGuard rollbacks;
    private final ReportedLogEnds logEnds = new ReportedLogEnds();
    private final FaultyReplicaTracker faults = new FaultyReplicaTracker();
    private final UnconfirmedLeaders unconfirmedLeaders = new UnconfirmedLeaders();
    private final PreferredLeaderBalancer balancer = new PreferredLeaderBalancer();
    private final ReconciliationScheduler reconciliation = new ReconciliationScheduler();
    private final ArrayDeque<CommandReceived> waiting = new ArrayDeque<>();

    private Phase phase = new Phase.Standby();
    private ClusterImage applied = ClusterImage.EMPTY;
    private long minProducerId;

    /// Whether something changed that may require an update of any partition.
    private boolean isMaintenanceDue;

    /// The partitions to reconcile when only individual partitions have changed. In a large
    /// cluster, checking all partitions after each change would dominate the controller's work.
    private final TreeSet<TopicIdPartition> changedPartitions = new TreeSet<>();

    /// @param settings the controller's timeouts and limits
    /// @param configValidator validates configuration changes
    /// @param timelineIds returns an id that no controller has used before, for each activation
    public ActiveController(
            ControllerSettings settings,
            ConfigValidator configValidator,
            Supplier<UUID> timelineIds) {
        this.timelineIds = timelineIds;
        this.settings = settings;
        this.configValidator = configValidator;
        sessions = new BrokerHeartbeatManager(settings);
        guard = new DuplicateRegistrationGuard(settings);
        rollbacks = new RollbackGuard(settings.sessionTimeoutMs());
    }

    /// Processes one event.
    ///
    /// @param nowMs the monotonic time in milliseconds; must never decrease
    /// @return the effects to execute, in order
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
                changedPartitions.addAll(
                        reconciliation.onReport(
                                heartbeat.nodeId(),
                                heartbeat.heartbeat().writtenPartitions(),
                                nowMs));
                isMaintenanceDue |=
                        sessions.onHeartbeat(heartbeat, latestImage().brokers(), nowMs)
                                || unconfirmedLeaders.hasPending();
            }
            case ControllerEvent.WritesReported(var nodeId, var partitions) ->
                    changedPartitions.addAll(reconciliation.onReport(nodeId, partitions, nowMs));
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
            case ControllerEvent.Elected elected -> rollbacks.onElected(elected);
            case ControllerEvent.ObserverCalled call -> rollbacks.onCall(call, nowMs);
            case Tick _ -> tick(nowMs, effects);
        }
        checkForRollback(nowMs, effects);
        runMaintenance(nowMs, effects);
        return effects;
    }

    /// Returns whether this controller's activation is applied and has not been abandoned.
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

    /// Returns the observers that have proved that the metadata was rolled back. If there are any,
    /// this controller makes no further change, and its node must stop.
    public SortedSet<Integer> rollbackWitnesses() {
        return rollbacks.witnesses();
    }

    /// Returns whether this node is not the quorum leader, and so needs no ticks.
    public boolean isStandby() {
        return phase instanceof Phase.Standby;
    }

    private void onBecameLeader(
            long term, ClusterImage image, long nowMs, List<ControllerEffect> effects) {
        abortActivation("it became the quorum leader in a new term", effects);
        applied = image;
        // The event loop reports every open stream again. Streams from before may have closed.
        sessions.clear();
        sessions.start(nowMs);
        activate(term, effects);
    }

    private void onLostLeadership(List<ControllerEffect> effects) {
        abortActivation("it lost leadership of the quorum", effects);
        phase = new Phase.Standby();
        sessions.clear();
        logEnds.clear();
        faults.clear();
        reconciliation.clear();
        changedPartitions.clear();
    }

    private void activate(long term, List<ControllerEffect> effects) {
        BaselineMigration.requirePossible(applied);
        var activationId = applied.activation().activationId() + 1;
        phase = new Phase.Activating(term, activationId);
        var timelineId = timelineIds.get();
        minProducerId = AllocateProducerIdsDecider.minProducerId(applied, timelineId);
        var batch = MetadataBatch.activation(term, activationId, Optional.of(timelineId));
        effects.add(new Propose(term, batch, MetadataBatchCodec.encode(batch)));
    }

    /// Abandons the activation. Commands with a proposal in flight get an unknown outcome. The
    /// others had no effect and get `NotController`.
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

    private void backOffActivation(
            long term, String reason, long nowMs, List<ControllerEffect> effects) {
        abortActivation(reason, effects);
        phase = new Phase.Waiting(term, nowMs + settings.reactivateDelayMs());
    }

    private void tick(long nowMs, List<ControllerEffect> effects) {
        var ended = sessions.tick(latestImage().brokers(), latestImage().topics(), nowMs);
        effects.addAll(ended);
        isMaintenanceDue |= !ended.isEmpty();
        reconciliation.expireReports(nowMs);
        changedPartitions.addAll(faults.tick(latestImage(), nowMs));
        guard.tick(latestImage().brokers(), sessions.liveBrokers(latestImage().brokers()));
        if (phase instanceof Phase.Waiting(var term, var untilMs) && nowMs >= untilMs) {
            activate(term, effects);
        }
        if (phase instanceof Phase.Active(var term, var pending)
                && mayPropose(pending)
                && balancer.isDue(pending.image(), nowMs)) {
            propose(balancer.tick(context(pending), nowMs), List.of(), term, pending, effects);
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
                    backOffActivation(
                            term, "its activation record was skipped: " + reason, nowMs, effects);
            case Applied(var image, _) -> {
                var pending = new PendingProposals(image, settings);
                phase = new Phase.Active(term, pending);
                effects.add(new Activated(term, entry.batch().activationId()));
                propose(BaselineMigration.records(image), List.of(), term, pending, effects);
                unconfirmedLeaders.start(image);
                reconciliation.onActivated();
                balancer.start(nowMs);
                rollbacks.onActivated(nowMs);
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
                    backOffActivation(term, "a proposal was skipped: " + reason, nowMs, effects);
            case Skipped _ -> {}
            case Applied _ when isOurs -> {
                pending.onApplied(entry.batch().seq(), applied)
                        .forEach(
                                reply ->
                                        effects.add(
                                                new Reply(
                                                        reply.commandId(),
                                                        reply.outcome(entry.index()))));
                decideWaiting(effects);
            }
            case Applied _ ->
                    backOffActivation(
                            term, "another controller activation was applied", nowMs, effects);
        }
    }

    private void onProposalFailed(
            ProposalFailed failed, long nowMs, List<ControllerEffect> effects) {
        switch (phase) {
            case Phase.Activating(var term, var activationId)
                    when failed.activationId() == activationId && failed.seq() == 0 ->
                    backOffActivation(
                            term,
                            "its activation record could not be committed: " + failed.reason(),
                            nowMs,
                            effects);
            case Phase.Active(var term, var pending)
                    when failed.activationId() == pending.activationId()
                            && pending.isInFlight(failed.seq()) ->
                    backOffActivation(
                            term, "a proposal failed: " + failed.reason(), nowMs, effects);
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
                if (waiting.isEmpty() && hasCapacityFor(command, pending)) {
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
                    new CommandRejection(
                            Code.BUSY, "too many commands are waiting for the controller");
            effects.add(new Reply(command.commandId(), new Rejected(rejection, applied.offset())));
        }
    }

    private void decideWaiting(List<ControllerEffect> effects) {
        while (phase instanceof Phase.Active(var term, var pending)
                && !waiting.isEmpty()
                && hasCapacityFor(waiting.element(), pending)) {
            var next = waiting.element().command();
            if (next instanceof AlterPartition
                    && pending.inFlightCount() == MAX_PROPOSALS_BEFORE_SHARING - 1) {
                decideWaitingIsrChanges(term, pending, effects);

            } else {
                decide(waiting.remove(), term, pending, effects);
            }
        }
    }

    private void checkForRollback(long nowMs, List<ControllerEffect> effects) {
        if (!(phase instanceof Phase.Active(var term, var pending))) {
            return;
        }
        rollbacks.checkCalls(applied, nowMs);
        if (rollbacks.isBlocking()) {
            var expired = sessions.expiredBrokers(applied.brokers());
            var records = rollbacks.nextBatch(applied, pending, expired, nowMs);
            propose(records, List.of(), term, pending, effects);
            decideWaiting(effects);
        }
    }

    private boolean mayPropose(PendingProposals pending) {
        return pending.hasCapacity() && !rollbacks.isBlocking();
    }

    private boolean hasCapacityFor(CommandReceived received, PendingProposals pending) {
        boolean canShareBatch = received.command() instanceof AlterPartition;
        return mayPropose(pending)
                && !(canShareBatch && pending.inFlightCount() >= MAX_PROPOSALS_BEFORE_SHARING);
    }

    /// Proposes the ISR changes at the head of the queue as one batch. They are all decided on the
    /// same image, so the batch ends before a second change of a partition.
    private void decideWaitingIsrChanges(
            long term, PendingProposals pending, List<ControllerEffect> effects) {
        var context = context(pending);
        var partitions = new TreeSet<TopicIdPartition>();
        var records = new ArrayList<MetadataRecord>();
        var replies = new ArrayList<PendingProposals.DeferredReply>();
        while (records.size() < ControllerMaintenance.MAX_RECORDS
                && waiting.peek() instanceof CommandReceived(var id, AlterPartition change)
                && partitions.add(change.partition())) {
            waiting.remove();
            switch (CommandDispatcher.decide(change, context)) {
                case ControllerDecision.Reject(var rejection) ->
                        reply(
                                id,
                                new PendingProposals.DeferredReply.Reject(id, rejection),
                                pending,
                                effects);
                case ControllerDecision.Accept(var changed, var result) -> {
                    records.addAll(changed);
                    replies.add(new PendingProposals.DeferredReply.Commit(id, result));
                }
            }
        }
        propose(records, replies, term, pending, effects);
        markChanged(records);
    }

    private void decide(
            CommandReceived received,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        if (!reconciliation.isComplete()
                && received.command().withoutAuthor()
                        instanceof ControllerCommand.ElectLeaders election) {
            // A partition in the backlog may be due for a clean election, which an unclean one or a
            // salvage must not pass over.
            var due =
                    ControllerMaintenance.reconcilePartitions(
                            context(pending), election.partitions());
            propose(due, List.of(), term, pending, effects);
            markChanged(due);
        }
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
                    case ControllerCommand.ReportFaultyReplicas report -> {
                        isMaintenanceDue |= faults.put(report);
                        faults.backoff()
                                .onReport(report.incarnation(), report.faults(), context.image());
                    }
                    default -> {
                        // Other commands without records change no state.
                    }
                }
                reply(id, new PendingProposals.DeferredReply.Commit(id, result), pending, effects);
            }
            case ControllerDecision.Accept(var records, var result) -> {
                var batch = pending.nextBatch(records, received.command().requestedBy());
                var encoded = encode(batch, received.command());
                if (encoded.length > MetadataBatch.MAX_BYTES) {
                    proposeInParts(received, records, result, term, pending, effects);
                } else {
                    pending.propose(
                            batch,
                            encoded.length,
                            List.of(new PendingProposals.DeferredReply.Commit(id, result)));
                    effects.add(new Propose(term, batch, encoded));
                    markChanged(records);
                }
            }
        }
    }

    /// Encodes the batch of a command. If it is too large and must be atomic, it is compressed,
    /// provided that this makes it fit.
    private static byte[] encode(MetadataBatch batch, ControllerCommand command) {
        var encoded = MetadataBatchCodec.encode(batch);
        if (encoded.length <= MetadataBatch.MAX_BYTES
                || encoded.length > MetadataBatch.MAX_UNCOMPRESSED_BYTES
                || DecisionSplitter.isDivisible(command)) {
            return encoded;
        }
        var compressed = MetadataBatchCodec.compress(encoded);
        return compressed.length <= MAX_COMPRESSED_BYTES ? compressed : encoded;
    }

    /// Proposes the records of a command that do not fit one batch, or rejects the command if it
    /// must be atomic.
    private void proposeInParts(
            CommandReceived received,
            List<MetadataRecord> records,
            CommandResult result,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        var id = received.commandId();
        var groups = DecisionSplitter.split(received.command(), records);
        if (groups.isEmpty()) {
            var rejection =
                    new CommandRejection(
                            Code.LIMIT_EXCEEDED,
                            "the change needs %d metadata records, which exceed the %d KiB of a batch; create fewer partitions at a time, or change the configuration topic by topic"
                                    .formatted(records.size(), MetadataBatch.MAX_BYTES >> 10));
            reply(id, new PendingProposals.DeferredReply.Reject(id, rejection), pending, effects);
            return;
        }
        var author = received.command().requestedBy();
        for (var group : groups.subList(0, groups.size() - 1)) {
            propose(group, author, List.of(), term, pending, effects);
        }
        var commit = new PendingProposals.DeferredReply.Commit(id, result);
        propose(groups.getLast(), author, List.of(commit), term, pending, effects);
        markChanged(records);
    }

    /// Responds to a command that proposes no records. The response is based on the pending image,
    /// so it waits for the proposals in flight.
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
            switch (record) {
                case PartitionChanged change ->
                        changedPartitions.add(
                                new TopicIdPartition(change.topicId(), change.partition()));
                case ReplicasChanged change ->
                        changedPartitions.add(
                                new TopicIdPartition(change.topicId(), change.partition()));
                case PartitionCreated created ->
                        changedPartitions.add(
                                new TopicIdPartition(created.topicId(), created.partition()));
                case TopicCreated created ->
                        isMaintenanceDue |= TopicNameValidator.isInternal(created.name());
                case TopicDeleted _ ->
                        isMaintenanceDue |= !latestImage().topics().reassigning().isEmpty();
                case ConfigSet(var scope, var key, _) ->
                        isMaintenanceDue |= mayAffectPartitions(scope, key);
                case ConfigRemoved(var scope, var key) ->
                        isMaintenanceDue |= mayAffectPartitions(scope, key);
                case SecurityRecord _,
                        ProducerIdsAllocated _,
                        RecordsDeleted _,
                        RemoteLogRecord _ -> {
                    // These affect no leader or ISR.
                }
                default -> isMaintenanceDue = true;
            }
        }
        isMaintenanceDue |= unconfirmedLeaders.hasPending();
    }

    private static boolean mayAffectPartitions(ConfigScope scope, String key) {
        return scope instanceof ConfigScope.Cluster
                || scope instanceof ConfigScope.Broker
                || key.equals(ConfigKeys.MIN_INSYNC_REPLICAS.name());
    }

    /// Proposes the controller's own changes, such as fencing, elections and reassignment steps,
    /// while any are due and the limits on proposals allow.
    private void runMaintenance(long nowMs, List<ControllerEffect> effects) {
        while (phase instanceof Phase.Active(var term, var pending)
                && (isMaintenanceDue
                        || !changedPartitions.isEmpty()
                        || reconciliation.isBatchDue(pending, nowMs))
                && mayPropose(pending)) {
            var context = context(pending);
            List<MetadataRecord> records =
                    isMaintenanceDue
                            ? ControllerMaintenance.nextBatch(
                                    context,
                                    sessions.expiredBrokers(context.image().brokers()),
                                    unconfirmedLeaders.confirmedPartitions(
                                            context.image(), sessions),
                                    (after, max) -> reconciliation.start(after, max, nowMs))
                            : ControllerMaintenance.reconcilePartitions(context, changedPartitions);
            changedPartitions.clear();
            if (records.isEmpty()) {
                isMaintenanceDue = false;
                if (reconciliation.isBatchDue(pending, nowMs)) {
                    records = reconciliation.nextBatch(context);
                }
            }
            // Reassignments advance only when all leaders and ISRs match the live brokers.
            if (records.isEmpty() && reconciliation.isComplete()) {
                records = ReassignmentScheduler.nextBatch(context);
            }
            if (records.isEmpty()) {
                return;
            }
            propose(records, List.of(), term, pending, effects);
            markChanged(records);
            reconciliation.onProposed(pending.lastSeq());
        }
    }

    /// Proposes records that have no author.
    private static void propose(
            List<MetadataRecord> records,
            List<PendingProposals.DeferredReply> replies,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        if (!records.isEmpty()) {
            propose(records, Optional.empty(), replies, term, pending, effects);
        }
    }

    /// Proposes records in their order, in as many batches as their size requires. The metadata
    /// must therefore be valid after any of them. All batches are proposed at once, so that no
    /// other decision comes between them, even if that exceeds the limits on proposals in flight.
    ///
    /// @param replies the responses to send when the last batch has been applied
    private static void propose(
            List<MetadataRecord> records,
            Optional<MetadataChangeAuthor> author,
            List<PendingProposals.DeferredReply> replies,
            long term,
            PendingProposals pending,
            List<ControllerEffect> effects) {
        var batch = pending.nextBatch(records, author);
        var encoded = MetadataBatchCodec.encode(batch);
        if (encoded.length <= MetadataBatch.MAX_BYTES) {
            pending.propose(batch, encoded.length, replies);
            effects.add(new Propose(term, batch, encoded));
        } else if (records.size() > 1) {
            int partSize =
                    Math.ceilDiv(records.size(), encoded.length / MetadataBatch.MAX_BYTES + 1);
            for (int from = 0; from < records.size(); from += partSize) {
                int to = Math.min(records.size(), from + partSize);
                propose(
                        records.subList(from, to),
                        author,
                        to == records.size() ? replies : List.of(),
                        term,
                        pending,
                        effects);
            }
        } else {
            throw new IllegalStateException(
                    "a record of " + encoded.length + " bytes does not fit a metadata batch");
        }
    }

    private DecisionContext context(PendingProposals pending) {
        var image = pending.image();
        return new DecisionContext(
                image,
                sessions.liveBrokers(image.brokers()),
                sessions.unfitBrokers(image.brokers()),
                logEnds,
                faults,
                minProducerId,
                settings,
                configValidator);
    }

    /// Returns the pending image while the controller is active, and otherwise the applied image.
    private ClusterImage latestImage() {
        return phase instanceof Phase.Active(_, var pending) ? pending.image() : applied;
    }
}
