// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;
import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.RegisterBroker;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A misconfigured broker on a machine of its own, which a service manager restarts whenever it
/// exits. It runs the real lifecycle and reaches every voter regardless of network partitions.
final class SimDuplicateBroker implements SimulationEngine.Process {

    private static final int TICK_MS = 50;
    private static final int RESTART_MS = 150;
    private static final LifecycleSettings SETTINGS =
            new LifecycleSettings(100, 500, 50, 300, 1_000_000, 1_000, 8);

    /// The identity that the process shares with the running node.
    enum Kind {
        /// The node ID, with a newly formatted disk.
        SAME_ID,
        /// The node ID and a copy of the disk.
        CLONE,
        /// The node ID, a copy of the disk, and both advertised addresses.
        CLONE_WITH_ADDRESSES,
        /// Only the client address.
        SAME_CLIENT_ADDRESS,
        /// Only the internal address.
        SAME_INTERNAL_ADDRESS;

        boolean hasSameId() {
            return this == SAME_ID || hasSameDisk();
        }

        boolean hasSameDisk() {
            return this == CLONE || this == CLONE_WITH_ADDRESSES;
        }
    }

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final Kind kind;
    private final SimNode original;
    private final UUID directoryId;
    private final UUID copiedIncarnation;
    private long startCount;
    private long runId;
    private boolean wasRejected;

    /// Stands in for the file that `DuplicateNodeMarker` writes.
    private boolean hasMarker;

    SimDuplicateBroker(ClusterSimulation simulation, Kind kind, SimNode original) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.kind = kind;
        this.original = original;
        this.directoryId = kind.hasSameDisk() ? original.directoryId() : simulation.uuid();
        this.copiedIncarnation = original.incarnation();
    }

    boolean wasRejected() {
        return wasRejected;
    }

    void start() {
        if (hasMarker) {
            return;
        }
        runId = ++startCount;
        var registration = registration(simulation.uuid());
        engine.trace("a duplicate of node " + original.id() + " starts: " + kind);
        simulation.checker().onDuplicateStarted(registration.incarnation());
        var lifecycle = new BrokerLifecycle(SETTINGS, registration);
        step(lifecycle, new LifecycleEvent.Started());
        tick(lifecycle);
    }

    private RegisterBroker registration(UUID incarnation) {
        boolean hasBoth = kind == Kind.CLONE_WITH_ADDRESSES;
        return new RegisterBroker(
                kind.hasSameId() ? original.id() : simulation.plan().nodes() + 1,
                incarnation,
                0,
                hasBoth || kind == Kind.SAME_CLIENT_ADDRESS
                        ? original.clientEndpoint()
                        : new Endpoint("duplicate", 9092),
                hasBoth || kind == Kind.SAME_INTERNAL_ADDRESS
                        ? original.internalEndpoint()
                        : new Endpoint("duplicate", 9402),
                Optional.empty(),
                List.of(directoryId),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                kind.hasSameDisk(),
                List.of(),
                kind.hasSameDisk() ? List.of(incarnation, copiedIncarnation) : List.of(incarnation),
                List.of(),
                List.of(),
                List.of());
    }

    private void tick(BrokerLifecycle lifecycle) {
        engine.scheduleOn(this, TICK_MS, "duplicate tick", () -> tick(lifecycle));
        step(lifecycle, new LifecycleEvent.Tick());
    }

    private void step(BrokerLifecycle lifecycle, LifecycleEvent event) {
        for (var effect : lifecycle.handle(event, engine.nowMs())) {
            switch (effect) {
                case LifecycleEffect.CallController call -> call(lifecycle, call);
                case LifecycleEffect.RejectedAsDuplicate _ -> {
                    hasMarker = true;
                    exit();
                }
                case LifecycleEffect.Terminate _ -> exit();
                default -> {
                    // The checker fails the run as soon as the registration is committed.
                }
            }
        }
    }

    private void exit() {
        runId = 0;
        wasRejected = true;
        simulation.counters().rejectedDuplicates++;
        // An address is free while its node is down, so the operator removes such a process.
        if (kind.hasSameId()) {
            engine.schedule(RESTART_MS, "duplicate restarts", this::start);
        }
    }

    private void call(BrokerLifecycle lifecycle, LifecycleEffect.CallController call) {
        var voter = simulation.node(1 + engine.nextInt(ClusterSimulationPlan.VOTERS)).voter();
        var controller = voter == null ? null : voter.controller();
        long callerRunId = runId;
        if (controller != null) {
            controller.submit(
                    call.command(),
                    outcome -> respond(lifecycle, callerRunId, call.callId(), outcome));
        }
    }

    private void respond(
            BrokerLifecycle lifecycle, long callerRunId, long callId, CommandOutcome outcome) {
        if (runId == callerRunId) {
            var event = new LifecycleEvent.CallCompleted(callId, outcome);
            engine.scheduleOn(
                    this, 1 + engine.nextInt(6), "duplicate call", () -> step(lifecycle, event));
        }
    }

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return 0;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }
}
