// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;
import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// One broker process on a [SimNode]. Connects the real broker lifecycle, metadata handling and
/// partitions to the simulated environment.
final class SimBroker {

    private static final int FEED_MS = 80;
    private static final int FAULTS_MS = 500;
    private static final int LIFECYCLE_TICK_MS = 50;
    private static final int CALL_MS = 500;
    private static final int STOP_MS = 800;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimNode node;
    private final SimControllerGateway gateway;
    private final SimNodeStorage storage;
    private final ProducerIdAllocator producerIds;
    private final BrokerLifecycle lifecycle;
    private final SimHeartbeatSession session;
    private @Nullable ReplicaAssignmentApplier follower;
    private ClusterImage latest = ClusterImage.EMPTY;
    private ClusterImage followed = ClusterImage.EMPTY;
    private boolean isStopping;

    /// The time until which no image is applied.
    private long stalledUntilMs;

    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();
    private long lastFaultCheckMs;

    SimBroker(ClusterSimulation simulation, SimNode node) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.gateway = new SimControllerGateway(simulation, node);
        this.storage =
                new SimNodeStorage(
                        simulation,
                        node,
                        new SimReplicaLinks(simulation, node),
                        new Requests(),
                        this::onDirectoryFailed);
        this.producerIds =
                new ProducerIdAllocator(
                        gateway, node.id(), node.incarnation(), Duration.ofSeconds(1));
        this.session = new SimHeartbeatSession(simulation, node, gateway);
        this.lifecycle =
                new BrokerLifecycle(
                        new LifecycleSettings(
                                simulation.plan().sessionMs() / 7,
                                CALL_MS,
                                50,
                                300,
                                1_000_000,
                                1_000,
                                8),
                        registration());
    }

    private ControllerCommand.RegisterBroker registration() {
        return new ControllerCommand.RegisterBroker(
                node.id(),
                node.incarnation(),
                0,
                node.clientEndpoint(),
                node.internalEndpoint(),
                Optional.empty(),
                List.of(storage.directoryId()),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                storage.isSameBoot(),
                storage.isUnproven() ? List.of(storage.directoryId()) : List.of(),
                storage.recentIncarnations(),
                List.of(),
                List.of(),
                storage.hasTornJournal() ? List.of(storage.directoryId()) : List.of());
    }

    private void onDirectoryFailed() {
        on(new LifecycleEvent.DirectoryFailed(storage.directoryId()));
    }

    SimNodeStorage storage() {
        return storage;
    }

    ProducerIdAllocator producerIds() {
        return producerIds;
    }

    SimHeartbeatSession session() {
        return session;
    }

    /// Returns the last metadata image that was applied to the replicas.
    ClusterImage followed() {
        return followed;
    }

    boolean isServing() {
        return follower != null && !isStopping;
    }

    void start() {
        step(new LifecycleEvent.Started());
        engine.scheduleOn(node, LIFECYCLE_TICK_MS, "lifecycle", this::tick);
        if (node.voter() == null) {
            engine.scheduleOn(node, engine.nextInt(FEED_MS), "poll", this::fetchImage);
        }
    }

    // ------------------------------------------------------------------ lifecycle

    private void tick() {
        engine.scheduleOn(node, LIFECYCLE_TICK_MS, "lifecycle", this::tick);
        step(new LifecycleEvent.Tick());
        boolean mayHaveFaults =
                simulation.corruptionInjector().isEnabled()
                        || storage.hasTornTails()
                        || !faults.isEmpty();
        if (mayHaveFaults && engine.nowMs() - lastFaultCheckMs >= FAULTS_MS) {
            lastFaultCheckMs = engine.nowMs();
            checkForFaults();
        }
    }

    private void checkForFaults() {
        var now = storage.faults();
        if (!now.equals(faults)) {
            engine.trace("node " + node.id() + " reports " + now);
            faults = now;
            step(new LifecycleEvent.FaultyReplicas(now));
        }
    }

    private void on(LifecycleEvent event) {
        engine.scheduleOn(node, engine.nextInt(3), "membership", () -> step(event));
    }

    private void step(LifecycleEvent event) {
        for (var effect : lifecycle.handle(event, node.monotonicMs())) {
            switch (effect) {
                case LifecycleEffect.CallController call -> call(call);
                case LifecycleEffect.StartApplyingMetadata(var offset) -> onRegistered(offset);
                case LifecycleEffect.OpenSession _ -> session.open();
                case LifecycleEffect.SendHeartbeat _ -> session.sendHeartbeat(followed.offset());
                case LifecycleEffect.ReadLogEnds(var partitions) -> readLogEnds(partitions);
                case LifecycleEffect.CompleteIsrProposal(var partition, var number, var outcome) ->
                        onIsrOutcome(partition, number, outcome);
                case LifecycleEffect.LivenessChanged(var isLive) ->
                        engine.trace("node " + node.id() + (isLive ? " is live" : " is fenced"));
                case LifecycleEffect.MarkUnproven(var id) -> storage.markUnverified(id);
                case LifecycleEffect.LogWaiting _, LifecycleEffect.LogDecommissioned _ -> {}
                case LifecycleEffect.LeadersMoved _ -> drain();
                case LifecycleEffect.RejectedAsDuplicate(var reason) ->
                        simulation
                                .checker()
                                .fail(
                                        "U",
                                        "a restarted node was rejected as a duplicate: " + reason);
                case LifecycleEffect.Terminate _ when node.isDecommissioned() -> node.exit();
                case LifecycleEffect.Terminate(var reason) ->
                        simulation.checker().fail("R", "node " + node.id() + ": " + reason);
            }
        }
    }

    private void call(LifecycleEffect.CallController call) {
        gateway.submit(call.command(), Duration.ofMillis(call.timeoutMs()))
                .thenAccept(
                        outcome -> on(new LifecycleEvent.CallCompleted(call.callId(), outcome)));
    }

    private void readLogEnds(SortedSet<TopicIdPartition> partitions) {
        var ends = new TreeMap<TopicIdPartition, ControllerCommand.LogEnd>();
        for (var one : partitions) {
            storage.local(one)
                    .ifPresent(
                            local ->
                                    ends.put(
                                            one,
                                            new ControllerCommand.LogEnd(
                                                    local.log().latestEpoch(),
                                                    local.log().logEndOffset())));
        }
        on(new LifecycleEvent.LogEndsRead(ends));
    }

    /// Delivers the outcome of an ISR proposal to its partition, occasionally twice.
    private void onIsrOutcome(TopicIdPartition partition, long number, AlterIsrOutcome outcome) {
        if (engine.isTracing()) {
            engine.trace(node.id() + " receives ISR response " + number + " " + outcome);
        }
        var isDuplicated = simulation.net().isFaulty() && engine.chance(50);
        storage.local(partition)
                .ifPresent(
                        local -> {
                            local.onIsrResponse(number, outcome);
                            if (isDuplicated) {
                                local.onIsrResponse(number, outcome);
                            }
                        });
    }

    /// Passes the partitions' controller requests to the broker lifecycle, as separate events.
    private final class Requests implements ReplicaControllerChannel {

        @Override
        public void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {
            if (engine.isTracing()) {
                engine.trace(node.id() + " p" + partition.partition() + " " + proposal);
            }
            on(new LifecycleEvent.IsrProposed(partition, proposal));
        }

        @Override
        public void confirmFsync(
                TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {
            on(new LifecycleEvent.FsyncCovered(partition, confirmation));
        }

        @Override
        public void reportIncompleteLeader(
                TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader kept) {
            engine.trace(node.id() + " p" + partition.partition() + " " + kept);
            if (kept.isLossUncertain()) {
                simulation
                        .checker()
                        .reassignments()
                        .onLeaderDoubted(partition.partition(), kept.leaderEpoch());
            }
            on(new LifecycleEvent.LeaderLacksRecords(partition, kept));
        }
    }

    // ------------------------------------------------------------------ metadata

    private void onRegistered(long offset) {
        storage.onRegistered();
        engine.trace("node " + node.id() + " registered at " + offset);
        follower =
                new ReplicaAssignmentApplier(node.id(), Map.of(), storage, offset, this::followed);
        follow();
    }

    private void followed(ClusterImage image) {
        followed = image;
        storage.deleteStrays();
        if (storage.hasTornTails()) {
            checkForFaults();
        }
        on(new LifecycleEvent.ImageApplied(image));
    }

    /// Receives an image from the local voter or, on an observer, from a remote one.
    void onImage(ClusterImage image) {
        if (image.offset() >= latest.offset()) {
            latest = image;
            engine.scheduleOn(node, engine.nextInt(10), "follow", this::follow);
        }
    }

    /// Stops applying metadata for a while, as a slow disk would. The images that arrive meanwhile
    /// are skipped, except for the last.
    void stallMetadata(int durationMs) {
        stalledUntilMs = Math.max(stalledUntilMs, engine.nowMs() + durationMs);
        engine.scheduleOn(node, durationMs, "follow", this::follow);
    }

    /// Like [#stallMetadata], but applies the image that is committed now shortly before the end of
    /// the stall, when it may be outdated.
    void delayMetadata(int durationMs) {
        var image = simulation.quorum().reference();
        engine.scheduleOn(node, durationMs * 3 / 4, "follow", () -> follow(image));
        stallMetadata(durationMs);
    }

    private void follow() {
        if (engine.nowMs() >= stalledUntilMs) {
            follow(latest);
        }
    }

    private void follow(ClusterImage image) {
        if (follower != null) {
            follower.apply(image);
        }
    }

    /// Polls a random voter for a newer image. Only observers do this.
    private void fetchImage() {
        engine.scheduleOn(node, FEED_MS + engine.nextInt(FEED_MS), "poll", this::fetchImage);
        var from = simulation.node(1 + engine.nextInt(ClusterSimulationPlan.VOTERS));
        var request = SimNetwork.Packet.of(from, "image request", () -> sendImage(from));
        simulation.net().send(node.id(), from.id(), SimNetwork.LANE_CONTROL, request);
    }

    private void sendImage(SimNode from) {
        var voter = from.voter();
        if (voter == null || voter.image().offset() <= latest.offset()) {
            return;
        }
        var image = voter.image();
        var response =
                SimNetwork.Packet.of(
                        node,
                        "image",
                        () -> {
                            if (node.broker() == this) {
                                onImage(image);
                            }
                        });
        simulation.net().send(from.id(), node.id(), SimNetwork.LANE_CONTROL, response);
    }

    // ------------------------------------------------------------------ controlled shutdown

    /// Starts a controlled shutdown: transfers leaderships, completes waiting requests, flushes the
    /// logs and exits. A new process then starts.
    void shutDown() {
        step(new LifecycleEvent.ShutdownRequested(STOP_MS));
    }

    private void drain() {
        isStopping = true;
        storage.partitions().forEach(LocalPartition::drain);
        engine.scheduleOn(node, 100 + engine.nextInt(400), "close", this::close);
    }

    private void close() {
        storage.stopOpening();
        var waiting = new ArrayList<CompletableFuture<Void>>();
        storage.runningPartitions().forEach(partition -> waiting.add(partition.close()));
        CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new))
                .thenRun(() -> engine.scheduleOn(node, 1, "exit", this::exit));
    }

    private void exit() {
        storage.runningPartitions().forEach(partition -> partition.log().close());
        storage.markClean();
        session.close();
        node.exit();
        engine.schedule(100 + engine.nextInt(1_000), "start", node::start);
    }
}
