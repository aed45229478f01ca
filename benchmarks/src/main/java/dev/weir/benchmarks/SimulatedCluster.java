// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import dev.weir.common.Endpoint;
import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.ActiveController;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerEffect;
import dev.weir.metadata.controller.core.ControllerEvent;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.controller.core.GcPressure;
import dev.weir.metadata.controller.core.Heartbeat;
import dev.weir.metadata.controller.core.IdentityProbeResult;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;

/// Runs the real controller and one copy of the metadata image on the calling thread, with brokers
/// that only register and send heartbeats. Each batch of metadata records is encoded, decoded and
/// applied. There is no network, disk or Raft log, and the controller's clock is virtual.
final class SimulatedCluster {
    private static final int RACKS = 5;
    private static final int MAX_REPLICAS_PER_BROKER = 1_000_000;

    private final ArrayDeque<byte[]> proposed = new ArrayDeque<>();
    private final Map<Integer, UUID> running = new TreeMap<>();
    private final Map<Long, CommandOutcome> replies = new HashMap<>();
    private final Random random = new Random(1);
    private final Map<Integer, List<TopicIdPartition>> written = new HashMap<>();
    private ActiveController controller = newController();
    private ClusterImage image = ClusterImage.EMPTY;
    private long term;
    private long nowMs;
    private long lastCommandId;
    private long longestEventNs;

    ClusterImage image() {
        return image;
    }

    UUID randomId() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    static UUID directory(int nodeId) {
        return new UUID(1, nodeId);
    }

    /// Returns the longest time for which one event has occupied the controller since the last
    /// call.
    long takeLongestEventNs() {
        long longestNs = longestEventNs;
        longestEventNs = 0;
        return longestNs;
    }

    private ActiveController newController() {
        var base = ControllerSettings.DEFAULT;
        var settings =
                new ControllerSettings(
                        base.sessionTimeoutMs(),
                        base.tickMs(),
                        base.reactivateDelayMs(),
                        base.maxInFlightBatches(),
                        base.maxInFlightBytes(),
                        base.maxWaitingCommands(),
                        base.defaultPartitions(),
                        base.maxPartitionsPerBatch(),
                        MAX_REPLICAS_PER_BROKER,
                        base.verifiesRemainingReplica());
        return new ActiveController(settings, ConfigKeys::validate, this::randomId);
    }

    void electController() {
        controller = newController();
        handle(new ControllerEvent.BecameLeader(++term, image));
        running.forEach((node, process) -> handle(new ControllerEvent.StreamOpened(node, process)));
        sendHeartbeats();
        commitAll();
    }

    /// Registers a new process of a broker, and opens its heartbeat stream.
    void start(int nodeId) {
        var incarnation = randomId();
        long replaced =
                image.brokers()
                        .broker(nodeId)
                        .map(broker -> broker.registration().registrationNumber())
                        .orElse(0L);
        execute(
                new ControllerCommand.RegisterBroker(
                        nodeId,
                        incarnation,
                        replaced,
                        new Endpoint("node" + nodeId, 9400),
                        new Endpoint("node" + nodeId, 9402),
                        Optional.of("rack" + nodeId % RACKS),
                        List.of(directory(nodeId)),
                        1,
                        FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                        true,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of()));
        running.put(nodeId, incarnation);
        handle(new ControllerEvent.StreamOpened(nodeId, incarnation));
        commitAll();
    }

    /// Ends a broker's process, and commits what the controller decides without a delay.
    void kill(int nodeId) {
        handle(
                new ControllerEvent.StreamClosed(
                        nodeId, Objects.requireNonNull(running.remove(nodeId))));
        commitAll();
    }

    /// Makes the replicas of a partition report it as written in every heartbeat.
    void write(TopicIdPartition id) {
        for (int node : image.topics().partition(id).orElseThrow().replicas()) {
            written.computeIfAbsent(node, _ -> new ArrayList<>()).add(id);
        }
    }

    /// Advances the controller's clock in one step.
    void advance(long durationMs) {
        nowMs += durationMs;
        sendHeartbeats();
        handle(new ControllerEvent.Tick());
        commitAll();
    }

    private void sendHeartbeats() {
        running.forEach(
                (node, process) -> {
                    var heartbeat =
                            new Heartbeat(
                                    image.offset(),
                                    0,
                                    false,
                                    0,
                                    GcPressure.NORMAL,
                                    written.getOrDefault(node, List.of()));
                    handle(new ControllerEvent.HeartbeatReceived(node, process, heartbeat));
                });
    }

    /// Returns the command with which a partition's leader adds all replicas to the ISR.
    ControllerCommand expandIsr(TopicIdPartition id) {
        var state = image.topics().partition(id).orElseThrow();
        int leader = state.leader().orElseThrow();
        var members =
                state.replicas().stream()
                        .map(node -> new IsrMember(node, incarnation(node)))
                        .toList();
        return new ControllerCommand.AlterPartition(
                id,
                leader,
                incarnation(leader),
                state.leaderEpoch(),
                state.partitionEpoch(),
                members);
    }

    private UUID incarnation(int nodeId) {
        return Objects.requireNonNull(running.get(nodeId));
    }

    /// Executes commands of one kind and sender, `maxParts` at a time. All must be accepted.
    void executeAll(List<ControllerCommand> commands, int maxParts) {
        int done = 0;
        while (done < commands.size()) {
            var parts = commands.subList(done, Math.min(commands.size(), done + maxParts));
            for (var result :
                    ((CommandResult.PartResults) execute(new ControllerCommand.Combined(parts)))
                            .results()) {
                if (result instanceof CommandResult.PartRejected) {
                    throw new IllegalStateException("a command failed: " + result);
                }
                done++;
            }
        }
    }

    CommandResult execute(ControllerCommand command) {
        handle(new ControllerEvent.CommandReceived(++lastCommandId, command));
        commitAll();
        var outcome = replies.remove(lastCommandId);
        if (outcome instanceof CommandOutcome.Committed(var result, _)) {
            return result;
        }
        throw new IllegalStateException("a command failed: " + outcome);
    }

    private void commitAll() {
        while (!proposed.isEmpty()) {
            var batch = MetadataBatchCodec.decode(proposed.remove());
            var applied = (ApplyResult.Applied) image.apply(batch, term, image.offset() + 1);
            image = applied.image();
            handle(new ControllerEvent.EntryApplied(term, image.offset(), batch, applied));
        }
    }

    private void handle(ControllerEvent event) {
        long startNs = System.nanoTime();
        var effects = controller.handle(event, nowMs);
        longestEventNs = Math.max(longestEventNs, System.nanoTime() - startNs);
        for (var effect : effects) {
            switch (effect) {
                case ControllerEffect.Propose propose -> proposed.add(propose.encoded());
                case ControllerEffect.Reply(var id, var outcome) -> replies.put(id, outcome);
                case ControllerEffect.Probe probe ->
                        handle(
                                new ControllerEvent.ProbeFinished(
                                        probe.probeId(), probe.nodeId(), true));
                case ControllerEffect.Identify probe ->
                        handle(
                                new ControllerEvent.IdentifyFinished(
                                        probe.probeId(), new IdentityProbeResult.None()));
                default -> {
                    // The other effects are only logged.
                }
            }
        }
    }
}
