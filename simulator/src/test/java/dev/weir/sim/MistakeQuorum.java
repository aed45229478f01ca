// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.controller.core.ActiveController;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerEffect;
import dev.weir.metadata.controller.core.ControllerEvent;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.core.IdentityProbeResult;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.record.MetadataBatch;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// A simplified metadata quorum on which the simulation of operator mistakes ([MistakeSimulation])
/// runs the real controller. Instead of a Raft log, each voter stores only the last metadata image
/// that it has received. A mistake may wipe that image or replace it with an older copy.
///
/// The first rule that applies decides an election:
///
/// 1. If a majority of the voters is running with intact metadata, the voter with the latest image
///    among them wins.
/// 2. If all voters are running and a majority has an image, even an older copy, the voter with the
///    latest image wins. This may roll the metadata back.
/// 3. If all voters are running and none has an image, they form a new cluster.
/// 4. Otherwise no leader is elected.
///
/// The model leaves out some failures. A metadata log is never partly damaged, a clone does not
/// vote, and former voters that keep their metadata after a quorum recovery never form a second
/// cluster.
///
/// [VoterSimulation] tests the real election rules. As in production, the requests of non-voting
/// nodes are passed to the controller's `RollbackGuard`, which uses them to detect a rollback.
final class MistakeQuorum {
    private static final int TICK_MS = 50;
    private static final int SESSION_MS = 400;
    private static final ControllerSettings SETTINGS =
            new ControllerSettings(
                    SESSION_MS, TICK_MS, 50, 512, 16 << 20, 1_024, 1, 2_000, 10_000, true);
    private static final Comparator<ClusterImage> BY_AGE =
            Comparator.comparingLong((ClusterImage image) -> image.activation().term())
                    .thenComparingLong(ClusterImage::offset);

    private final MistakeCluster cluster;
    private final SimulationEngine engine;
    private List<Integer> voterIds;
    private @Nullable Term current;
    private long lastTermNumber;
    private ClusterImage image = ClusterImage.EMPTY;
    private long lastChangeMs;
    private Consumer<ClusterImage> commitListener = _ -> {};

    MistakeQuorum(MistakeCluster cluster, List<Integer> voterIds) {
        this.cluster = cluster;
        this.engine = cluster.engine();
        this.voterIds = voterIds;
    }

    /// Returns the last committed image.
    ClusterImage image() {
        return image;
    }

    /// Sets the action that receives each committed image before any process does.
    void onCommit(Consumer<ClusterImage> listener) {
        commitListener = listener;
    }

    long lastChangeMs() {
        return lastChangeMs;
    }

    List<Integer> voterIds() {
        return voterIds;
    }

    /// Returns the process of the active controller.
    Optional<MistakeProcess> leader() {
        return Optional.ofNullable(current)
                .filter(term -> term.controller.isActive())
                .map(term -> term.leader);
    }

    /// Replaces the voters. A new one must be running, or have a metadata log of its own.
    void setVoters(List<Integer> ids) {
        voterIds = ids;
        if (current != null) {
            current.publish();
        }
    }

    void onStarted(MistakeProcess process) {
        engine.scheduleOn(
                process,
                1 + engine.nextInt(30),
                "join quorum",
                () -> {
                    if (current == null) {
                        elect();
                    } else {
                        current.follow(process);
                    }
                });
    }

    void onStopped(MistakeProcess process) {
        var term = current;
        if (term == null) {
            return;
        }
        term.followers.remove(process);
        if (term.leader.equals(process)
                || !isMajority(runningVoters(MistakeMachine::hasIntactMetadata))) {
            current = null;
            term.callers.values().forEach(it -> it.accept(new CommandOutcome.Unknown("no leader")));
            term.callers.clear();
            engine.schedule(20 + engine.nextInt(100), "election", this::elect);
        } else if (term.sessions.remove(process)) {
            term.post(
                    new ControllerEvent.StreamClosed(
                            process.machine().id(), process.incarnation()));
        }
    }

    private List<MistakeMachine> runningVoters(Predicate<MistakeMachine> condition) {
        return cluster.machines(voterIds).stream()
                .filter(MistakeMachine::isRunning)
                .filter(condition)
                .toList();
    }

    private boolean isMajority(List<MistakeMachine> voters) {
        return 2 * voters.size() > voterIds.size();
    }

    private void elect() {
        if (current != null) {
            return;
        }
        var running = runningVoters(_ -> true);
        var candidates = runningVoters(MistakeMachine::hasIntactMetadata);
        if (!isMajority(candidates)) {
            candidates = runningVoters(voter -> voter.metadata().isPresent());
            if (running.size() < voterIds.size()
                    || !(candidates.isEmpty() || isMajority(candidates))) {
                return;
            }
        }
        var elected =
                candidates.stream()
                        .max(Comparator.comparing(voter -> voter.metadata().orElseThrow(), BY_AGE))
                        .orElse(running.getFirst());
        var next = elected.metadata().orElse(ClusterImage.EMPTY);
        if (next.offset() == 0 && image.offset() > 0) {
            cluster.counters().newFormations++;
        } else if (BY_AGE.compare(next, image) < 0) {
            cluster.counters().rollbacks++;
        }
        image = next;
        cluster.trace(elected + " leads the quorum at offset " + image.offset());
        var term = new Term(++lastTermNumber, elected.process().orElseThrow());
        current = term;
        running.forEach(term::replicateTo);
        term.post(new ControllerEvent.BecameLeader(term.number, image));
        boolean isColdStart = image.position().isPresent() && !term.leader.isRegistered();
        term.post(new ControllerEvent.Elected(voterIds, isColdStart));
        term.later(TICK_MS, term::tick);
    }

    /// Submits a command of a process that follows the leader's metadata.
    void submit(MistakeProcess from, ControllerCommand command, Consumer<CommandOutcome> caller) {
        var term = current;
        if (term == null || !term.followers.contains(from)) {
            caller.accept(new CommandOutcome.NotController(OptionalInt.empty()));
            return;
        }
        term.callers.put(++term.lastCommandId, caller);
        term.post(new ControllerEvent.CommandReceived(term.lastCommandId, command));
    }

    void heartbeat(MistakeProcess from) {
        var term = current;
        if (term == null || !term.followers.contains(from)) {
            return;
        }
        int nodeId = from.machine().id();
        if (term.sessions.add(from)) {
            term.post(new ControllerEvent.StreamOpened(nodeId, from.incarnation()));
        }
        var heartbeat = Heartbeat.of(from.applied().offset(), 0);
        term.post(new ControllerEvent.HeartbeatReceived(nodeId, from.incarnation(), heartbeat));
    }

    /// The time in which one voter leads.
    private final class Term {
        private final long number;
        private final MistakeProcess leader;
        private final ActiveController controller =
                new ActiveController(SETTINGS, ConfigKeys::validate, cluster::uuid);
        private final Map<Long, Consumer<CommandOutcome>> callers = new TreeMap<>();

        /// The processes that have accepted this leader's metadata.
        private final Set<MistakeProcess> followers = new HashSet<>();

        private final Set<MistakeProcess> sessions = new HashSet<>();
        private long lastCommandId;

        Term(long number, MistakeProcess leader) {
            this.number = number;
            this.leader = leader;
        }

        void later(long delayMs, Runnable task) {
            engine.schedule(
                    delayMs,
                    "controller",
                    () -> {
                        if (equals(current)) {
                            task.run();
                        }
                    });
        }

        void tick() {
            later(TICK_MS, this::tick);
            handle(new ControllerEvent.Tick());
        }

        void post(ControllerEvent event) {
            later(1, () -> handle(event));
        }

        private void handle(ControllerEvent event) {
            for (var effect : controller.handle(event, engine.nowMs())) {
                switch (effect) {
                    case ControllerEffect.Propose propose ->
                            later(1, () -> commit(propose.batch()));
                    case ControllerEffect.Reply(var id, var outcome) ->
                            Optional.ofNullable(callers.remove(id))
                                    .ifPresent(caller -> caller.accept(outcome));
                    case ControllerEffect.Probe(var id, var nodeId, _, var endpoint) ->
                            post(
                                    new ControllerEvent.ProbeFinished(
                                            id, nodeId, cluster.at(endpoint).isEmpty()));
                    case ControllerEffect.Identify(var id, var endpoint) ->
                            post(new ControllerEvent.IdentifyFinished(id, identify(endpoint)));
                    case ControllerEffect.Activated _,
                            ControllerEffect.Deactivated _,
                            ControllerEffect.SessionEnded _,
                            ControllerEffect.RegistrationRejected _ -> {}
                }
            }
            if (!controller.rollbackWitnesses().isEmpty()) {
                cluster.counters().haltedVoters++;
                leader.machine().haltAfterRollback();
            }
        }

        private IdentityProbeResult identify(Endpoint endpoint) {
            return cluster.at(endpoint)
                    .<IdentityProbeResult>map(
                            it -> new IdentityProbeResult.Broker(it.incarnation()))
                    .orElseGet(IdentityProbeResult.None::new);
        }

        private void commit(MetadataBatch batch) {
            long index = image.offset() + 1;
            var result = image.apply(batch, number, index);
            if (result instanceof ApplyResult.Applied(var next, var delta)) {
                image = next;
                lastChangeMs = engine.nowMs();
                commitListener.accept(image);
                if (engine.isTracing()) {
                    delta.changedPartitions().forEach(this::trace);
                }
                publish();
            }
            handle(new ControllerEvent.EntryApplied(number, index, batch, result));
        }

        private void trace(TopicIdPartition id) {
            var state = image.topics().partition(id).orElseThrow();
            engine.trace(
                    "%s: leader %d, epoch %d, unclean %d, ISR %s, ELR %s, torn %s, recovering %s"
                            .formatted(
                                    cluster.name(id),
                                    state.leader().orElse(-1),
                                    state.leaderEpoch(),
                                    state.uncleanEpoch(),
                                    state.isr(),
                                    state.elr(),
                                    state.tornTails(),
                                    state.recovering()));
        }

        void publish() {
            runningVoters(_ -> true).forEach(this::replicateTo);
            for (var process : cluster.processes()) {
                later(engine.nextInt(3), () -> follow(process));
            }
        }

        /// A voter whose log has another history keeps it and halts.
        void replicateTo(MistakeMachine voter) {
            var position = voter.metadata().flatMap(ClusterImage::position);
            if (position.isEmpty()
                    || image.relationTo(position.get()) == TimelineRelation.DESCENDS) {
                voter.storeMetadata(image);
            } else {
                voter.process().ifPresent(it -> it.halt("its metadata log has diverged"));
            }
        }

        /// Passes the latest image to a process, if it accepts it.
        void follow(MistakeProcess process) {
            var machine = process.machine();
            boolean isVoter = !machine.isClone() && voterIds.contains(machine.id());
            if (isVoter && process.runId() > 0) {
                replicateTo(machine);
            } else if (isSuperseded(machine) && process.runId() > 0) {
                cluster.counters().supersededVoters++;
                process.halt("the quorum was recovered without this voter");
            }
            if (process.runId() > 0
                    && image.activation().term() == number
                    && (isVoter || followers.contains(process) || connect(process))
                    && (followers.add(process) || process.received().offset() != image.offset())) {
                process.onImage(image);
            }
        }

        /// Returns whether a former voter has kept its metadata after a quorum recovery.
        private boolean isSuperseded(MistakeMachine machine) {
            return !machine.isClone()
                    && machine.metadata().stream()
                            .anyMatch(
                                    own ->
                                            RecoveryEpoch.isRecoveredSince(
                                                    own.offset(), image.offset()));
        }

        /// Returns whether an observer accepts the metadata. It calls any voter, and reaches the
        /// leader for certain only if it waits and tries them all.
        private boolean connect(MistakeProcess process) {
            int nodeId = process.machine().id();
            var call = new ControllerEvent.ObserverCalled(nodeId, process.position(), voterIds);
            boolean isAccepted = observerAccepts(process);
            boolean isWaiting = !isAccepted && process.runId() > 0;
            if (!voterIds.contains(nodeId) && (isWaiting || engine.nextInt(voterIds.size()) == 0)) {
                post(call);
            }
            return isAccepted;
        }

        /// Models `MetadataFeedClient`, which acts on the same relations.
        private boolean observerAccepts(MistakeProcess process) {
            var position = process.position().orElse(null);
            if (position == null) {
                return true;
            }
            var relation = image.relationTo(position);
            boolean isRecovered = RecoveryEpoch.isRecoveredSince(position.offset(), image.offset());
            boolean isStarting = process.received().offset() == 0;
            if (relation == TimelineRelation.OTHER_FORMATION) {
                process.machine().report(relation);
                return false;
            }
            if (isRecovered ? isStarting : relation == TimelineRelation.DESCENDS) {
                process.machine().report(null);
                return true;
            }
            if (!isRecovered) {
                process.machine().report(TimelineRelation.DIVERGED);
            }
            if (!isStarting) {
                cluster.counters().refusedMetadata++;
                process.halt("the metadata does not continue " + position);
            }
            return false;
        }
    }
}
