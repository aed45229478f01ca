// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigKeys;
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
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.record.MetadataBatch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/// Runs the real [ActiveController] in one process of a simulated voter. Events reach it in order
/// and after a random delay, as they would through the controller thread's queue.
final class SimControllerDriver {

    /// The controller's end of a broker's heartbeat stream.
    final class Session {
        private final int nodeId;
        private final UUID incarnation;

        private Session(int nodeId, UUID incarnation) {
            this.nodeId = nodeId;
            this.incarnation = incarnation;
        }

        void heartbeat(long metadataOffset, long oldestWorkMs) {
            post(
                    () -> {
                        if (sessions.contains(this)) {
                            onSessionEvent(
                                    new ControllerEvent.HeartbeatReceived(
                                            nodeId,
                                            incarnation,
                                            Heartbeat.of(metadataOffset, oldestWorkMs)));
                        }
                    });
        }

        void close() {
            post(
                    () -> {
                        if (sessions.remove(this)) {
                            onSessionEvent(new ControllerEvent.StreamClosed(nodeId, incarnation));
                        }
                    });
        }
    }

    /// The timeout of an identity probe. Like the real one, it is below that of a broker's call.
    private static final int IDENTIFY_MS = 200;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimNode node;
    private final SimMetadataVoter voter;
    private final ControllerSettings settings;
    private final ActiveController controller;
    private final Map<Long, Consumer<CommandOutcome>> callers = new HashMap<>();
    private final List<Session> sessions = new ArrayList<>();
    private boolean acceptsSessionEvents;
    private boolean isLeading;
    private long lastCommandId;
    private int timelineCount;
    private long mailboxAtMs;

    SimControllerDriver(SimNode node, SimMetadataVoter voter, ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.voter = voter;
        this.settings = simulation.controllerSettings();
        this.controller =
                new ActiveController(settings, ConfigKeys::validate, this::nextTimelineId);
    }

    /// Returns a unique id without drawing a random number, which would change the run of a seed.
    private UUID nextTimelineId() {
        return new UUID(engine.nowMs(), ((long) node.id() << 32) + ++timelineCount);
    }

    void start() {
        engine.scheduleOn(node, settings.tickMs(), "controller tick", this::tick);
    }

    private void tick() {
        var late = engine.nextInt(10) == 0 ? engine.nextInt(60) : engine.nextInt(4);
        engine.scheduleOn(node, settings.tickMs() + late, "controller tick", this::tick);
        on(new ControllerEvent.Tick());
    }

    boolean isActive() {
        return controller.isActive();
    }

    void onLeaderReady(long term, ClusterImage image) {
        isLeading = true;
        post(
                () -> {
                    on(new ControllerEvent.BecameLeader(term, image));
                    acceptsSessionEvents = true;
                    for (var session : List.copyOf(sessions)) {
                        onSessionEvent(
                                new ControllerEvent.StreamOpened(
                                        session.nodeId, session.incarnation));
                    }
                });
    }

    void onLeadershipLost() {
        isLeading = false;
        post(
                () -> {
                    acceptsSessionEvents = false;
                    on(new ControllerEvent.LostLeadership());
                });
    }

    void onApplied(long term, long index, MetadataBatch batch, ApplyResult result) {
        if (isLeading) {
            post(() -> on(new ControllerEvent.EntryApplied(term, index, batch, result)));
        }
    }

    /// Submits a command.
    ///
    /// @param caller receives the outcome at most once, and never if this node dies first
    void submit(ControllerCommand command, Consumer<CommandOutcome> caller) {
        post(
                () -> {
                    callers.put(++lastCommandId, caller);
                    on(new ControllerEvent.CommandReceived(lastCommandId, command));
                });
    }

    Session open(int nodeId, UUID incarnation) {
        var session = new Session(nodeId, incarnation);
        post(
                () -> {
                    sessions.add(session);
                    onSessionEvent(new ControllerEvent.StreamOpened(nodeId, incarnation));
                });
        return session;
    }

    private void onSessionEvent(ControllerEvent event) {
        if (acceptsSessionEvents) {
            on(event);
        }
    }

    /// Queues a task to run after the current event and after all tasks queued before it.
    private void post(Runnable task) {
        var lag = engine.nextInt(20) == 0 ? engine.nextInt(40) : 0;
        mailboxAtMs = Math.max(mailboxAtMs, engine.nowMs() + lag);
        engine.scheduleOn(node, mailboxAtMs - engine.nowMs(), "controller", task);
    }

    private void on(ControllerEvent event) {
        List<ControllerEffect> effects;
        try {
            effects = controller.handle(event, node.monotonicMs());
        } catch (IllegalStateException | IllegalArgumentException e) {
            simulation.checker().onUnexpectedException("controller of node " + node.id(), e);
            return;
        }
        // Without an expired session, only the balancer proposes changes on a tick.
        if (event instanceof ControllerEvent.Tick
                && !effects.isEmpty()
                && effects.getFirst() instanceof ControllerEffect.Propose first) {
            simulation.checker().reassignments().onBalancerProposed(first.batch());
        }
        for (var effect : effects) {
            switch (effect) {
                case ControllerEffect.Propose propose -> propose(propose);
                case ControllerEffect.Reply(var id, var outcome) -> reply(id, outcome);
                case ControllerEffect.Activated(var term, var id) -> {
                    engine.trace("controller: node " + node.id() + " active, term " + term);
                    simulation.checker().onControllerActivated(node.id(), term, id);
                }
                case ControllerEffect.Deactivated(var reason) -> {
                    simulation.counters().resignations++;
                    engine.trace("controller: node " + node.id() + " deactivated: " + reason);
                }
                case ControllerEffect.SessionEnded(var id, _, var cause) ->
                        engine.trace(
                                "controller: the session of broker " + id + " ended: " + cause);
                case ControllerEffect.Probe probe -> probe(probe);
                case ControllerEffect.Identify probe -> identify(probe);
                case ControllerEffect.RegistrationRejected(_, var rejection) ->
                        engine.trace("controller: rejected: " + rejection.message());
            }
        }
    }

    private void propose(ControllerEffect.Propose propose) {
        var batch = propose.batch();
        voter.propose(propose.encoded())
                .thenAccept(
                        outcome -> {
                            if (outcome instanceof ProposalOutcome.Unknown(var reason)) {
                                post(
                                        () ->
                                                on(
                                                        new ControllerEvent.ProposalFailed(
                                                                batch.activationId(),
                                                                batch.seq(),
                                                                reason)));
                            }
                        });
    }

    private void reply(long commandId, CommandOutcome outcome) {
        var caller = callers.remove(commandId);
        if (caller == null) {
            simulation.checker().fail("R", "a command was completed twice: " + outcome);
            return;
        }
        switch (outcome) {
            case CommandOutcome.Committed(var result, var offset) -> {
                simulation.checker().onCommitReported(result, offset);
                caller.accept(outcome);
            }
            case CommandOutcome.NotController _ ->
                    caller.accept(new CommandOutcome.NotController(voter.leaderHint()));
            case CommandOutcome.Rejected _, CommandOutcome.Unknown _ -> caller.accept(outcome);
        }
    }

    /// Simulates a connection attempt. It is refused if the machine is reachable and the process is
    /// down, and times out if the machine is unreachable.
    private void probe(ControllerEffect.Probe probe) {
        var target = simulation.node(probe.nodeId());
        var isUnreachable = !simulation.net().isOpen(node.id(), target.id());
        engine.scheduleOn(
                node,
                isUnreachable ? settings.sessionTimeoutMs() : 1 + engine.nextInt(20),
                "probe",
                () ->
                        post(
                                () ->
                                        on(
                                                new ControllerEvent.ProbeFinished(
                                                        probe.probeId(),
                                                        probe.nodeId(),
                                                        !isUnreachable && target.runId() == 0))));
    }

    private void identify(ControllerEffect.Identify probe) {
        engine.scheduleOn(
                node,
                1 + engine.nextInt(20),
                "identify",
                () -> {
                    var identity = probeIdentity(probe.endpoint());
                    var result = new ControllerEvent.IdentifyFinished(probe.probeId(), identity);
                    long delayMs =
                            identity instanceof IdentityProbeResult.Unknown ? IDENTIFY_MS : 1;
                    engine.scheduleOn(node, delayMs, "identified", () -> post(() -> on(result)));
                });
    }

    private IdentityProbeResult probeIdentity(Endpoint endpoint) {
        for (var target : simulation.nodes()) {
            if (target.internalEndpoint().equals(endpoint)
                    && simulation.net().isOpen(node.id(), target.id())
                    && target.respondsToProbes()) {
                return target.isUp()
                        ? new IdentityProbeResult.Broker(target.incarnation())
                        : new IdentityProbeResult.None();
            }
        }
        return new IdentityProbeResult.Unknown();
    }
}
