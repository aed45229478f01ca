// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/// Simulates three replica state machines and a controller in virtual time, with crashes and
/// network faults. A run is determined by its seed, and throws an `AssertionError` that names the
/// first violated invariant.
final class ReplicaGroupSimulation {

    private static final long FAULTS_MS = 12_000;
    private static final long END_MS = FAULTS_MS + 30_000;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private record Ticket(int recordId) implements ProduceTicket {}

    private final ReplicaGroupScheduler scheduler;
    private final SplittableRandom random;
    private final Map<Integer, SimulatedReplicaNode> nodes = new TreeMap<>();
    final SimulatedReplicaController controller;
    private final ReplicaGroupInvariants invariants;
    private final int maxFlushMs;
    private final boolean powerLoss;
    private final ReplicaLimits limits = new ReplicaLimits(1_000, 5, 10, 400);

    private long incarnations;
    private int recordIds;
    int truncations;
    int resets;
    int lostTails;

    ReplicaGroupSimulation(long seed) {
        random = new SplittableRandom(seed);
        scheduler = new ReplicaGroupScheduler(random);
        var minIsr = random.nextInt(4) == 0 ? 1 : 2;
        var durability = random.nextInt(3) == 0 ? Durability.REPLICATED : Durability.FSYNC;
        controller = new SimulatedReplicaController(NODES, minIsr, durability);
        powerLoss = durability == Durability.FSYNC && random.nextInt(3) > 0;
        maxFlushMs = scheduler.pick(5, 30, 120);
        NODES.forEach(id -> nodes.put(id, new SimulatedReplicaNode(id)));
        invariants = new ReplicaGroupInvariants(nodes, controller);
    }

    void run() {
        NODES.forEach(id -> scheduler.schedule(random.nextInt(5), () -> boot(id)));
        scheduler.schedule(1, this::produce);
        scheduler.schedule(5, this::publishImages);
        scheduler.schedule(60, this::injectFault);
        scheduler.schedule(FAULTS_MS, this::heal);
        scheduler.runUntil(END_MS);
        invariants.checkConverged();
    }

    // ---- nodes

    private void boot(int id) {
        var node = node(id);
        if (node.up) {
            return;
        }
        node.up = true;
        node.registered = false;
        node.imageVersion = 0;
        node.incarnation = new UUID(100, ++incarnations);
        node.durable = node.end();
        node.pushStreams.clear();
        node.flushing = false;
        node.truncating = false;
        node.generation++;
        var state =
                new RecoveredLogState(
                        node.start,
                        node.end(),
                        node.end(),
                        node.latestEpoch(),
                        node.savedHighWatermark);
        node.replica =
                new ReplicaStateMachine(
                        new ReplicaIdentity(
                                id, node.incarnation, SimulatedReplicaController.directory(id)),
                        state,
                        node,
                        limits);
        var incarnation = node.incarnation;
        scheduler.schedule(random.nextInt(30), () -> register(id, incarnation));
        tick(id, incarnation);
    }

    private void register(int id, UUID incarnation) {
        var node = node(id);
        if (node.up && node.incarnation.equals(incarnation)) {
            controller.register(id, incarnation);
            node.registered = true;
            node.imageVersion = controller.version - 1;
            scheduler.schedule(random.nextInt(20), () -> unfence(id, incarnation));
        }
    }

    private void unfence(int id, UUID incarnation) {
        if (node(id).up && incarnation.equals(controller.registered.get(id))) {
            controller.unfence(id);
        }
    }

    private void crash(int id, boolean power) {
        var node = node(id);
        if (!node.up) {
            return;
        }
        node.up = false;
        node.replica = null;
        node.generation++;
        if (power && node.end() > node.durable) {
            lostTails++;
            var retained =
                    node.durable + random.nextInt(Math.toIntExact(node.end() - node.durable));
            node.records
                    .subList(Math.toIntExact(retained - node.start), node.records.size())
                    .clear();
            node.epochs = node.epochs.truncateFromEnd(retained);
        }
        var dead = node.incarnation;
        scheduler.schedule(
                1 + random.nextInt(60),
                () -> {
                    if (dead.equals(controller.registered.get(id))) {
                        controller.fence(id);
                    }
                });
    }

    private void tick(int id, UUID incarnation) {
        scheduler.schedule(
                40 + random.nextInt(20),
                () -> {
                    var node = node(id);
                    if (node.up && node.incarnation.equals(incarnation)) {
                        if (random.nextInt(4) == 0) {
                            node.savedHighWatermark =
                                    Math.max(node.start, node.replica().view().highWatermark());
                        }
                        if (node.replica().view().wantsTicks()) {
                            step(node, new ReplicaEvent.Tick());
                        }
                        tick(id, incarnation);
                    }
                });
    }

    private SimulatedReplicaNode node(int id) {
        return Objects.requireNonNull(nodes.get(id));
    }

    // ---- faults

    private void injectFault() {
        if (!scheduler.isFaulty()) {
            return;
        }
        scheduler.schedule(20 + random.nextInt(300), this::injectFault);
        var id = 1 + random.nextInt(3);
        switch (random.nextInt(10)) {
            case 0, 1 -> {
                crash(id, powerLoss && random.nextBoolean());
                scheduler.schedule(random.nextInt(400), () -> boot(id));
            }
            case 2 -> {
                if (powerLoss && random.nextInt(4) == 0) {
                    NODES.forEach(all -> crash(all, true));
                    NODES.forEach(all -> scheduler.schedule(random.nextInt(300), () -> boot(all)));
                }
            }
            case 3, 4 -> {
                var other = 1 + random.nextInt(3);
                scheduler.partition(id, other, random.nextBoolean());
                breakLink(id, other);
            }
            case 5, 6 -> {
                scheduler.healPartitions();
            }
            case 7 -> controller.transferLeadership(id);
            case 8 -> {
                if (!powerLoss && random.nextInt(3) == 0) {
                    controller.setDurability(
                            controller.durability == Durability.FSYNC
                                    ? Durability.REPLICATED
                                    : Durability.FSYNC);
                }
            }
            default -> applyRetention(id);
        }
    }

    /// Breaks a link. Each end is notified independently, and may not be notified at all.
    private void breakLink(int one, int other) {
        var lane = random.nextBoolean() ? ReplicationLane.IN_SYNC : ReplicationLane.CATCHING_UP;
        for (var pair : List.of(List.of(one, other), List.of(other, one))) {
            if (random.nextInt(4) > 0) {
                scheduler.schedule(
                        random.nextInt(200),
                        () -> {
                            var node = node(pair.getFirst());
                            if (node.up) {
                                step(node, new ReplicaEvent.LinkBroken(pair.getLast(), lane));
                            }
                        });
            }
        }
    }

    /// Advances the leader's log start offset, at most to the high watermark and to every in-sync
    /// replica's durable end offset.
    private void applyRetention(int id) {
        var node = node(id);
        if (!node.up || node.truncating) {
            return;
        }
        var view = node.replica().view();
        if (!(view.role() instanceof ReplicaRole.Leader) || random.nextBoolean()) {
            return;
        }
        var limit = Math.min(view.highWatermark(), view.durableEndOffset());
        for (var member : controller.isr) {
            limit = Math.min(limit, node(member).durable);
        }
        if (controller.leaderEpoch == view.role().leaderEpoch() && limit > node.start) {
            node.advanceLogStart(
                    node.start + 1 + random.nextInt(Math.toIntExact(limit - node.start)));
        }
    }

    private void heal() {
        scheduler.heal();
        NODES.forEach(id -> scheduler.schedule(random.nextInt(40), () -> boot(id)));
    }

    // ---- normal operation

    private void produce() {
        scheduler.schedule(5 + random.nextInt(30), this::produce);
        if (scheduler.nowMs() > FAULTS_MS + 5_000) {
            return;
        }
        for (var node : nodes.values()) {
            if (node.up && node.replica().view().role() instanceof ReplicaRole.Leader) {
                var recordId = ++recordIds;
                step(
                        node,
                        new ReplicaEvent.Produce(
                                new Ticket(recordId),
                                new BatchSummary(-1, (short) -1, -1, 1, 0),
                                Acks.ALL,
                                OptionalInt.empty(),
                                scheduler.nowMs() + 2_000,
                                0,
                                OptionalLong.empty()));
            }
        }
    }

    private void publishImages() {
        scheduler.schedule(5 + random.nextInt(20), this::publishImages);
        var assignment = controller.assignment();
        var config = controller.config();
        var version = controller.version;
        for (var node : nodes.values()) {
            if (scheduler.isFaulty() && random.nextInt(3) == 0) {
                continue;
            }
            var incarnation = node.incarnation;
            scheduler.schedule(
                    1 + random.nextInt(scheduler.isFaulty() ? 60 : 5),
                    () -> {
                        var current = node.up && node.incarnation.equals(incarnation);
                        if (current && node.registered && version > node.imageVersion) {
                            node.imageVersion = version;
                            step(node, new ReplicaEvent.ImageChanged(assignment, config));
                        }
                    });
        }
    }

    // ---- executing effects

    private void step(SimulatedReplicaNode node, ReplicaEvent event) {
        var appended = false;
        for (var effect : node.replica().step(event, scheduler.nowMs())) {
            switch (effect) {
                case ReplicaEffect.Append(var ticket, long baseOffset, int leaderEpoch, _) -> {
                    if (baseOffset != node.end()) {
                        throw ReplicaGroupInvariants.violation(
                                "append at offset "
                                        + baseOffset
                                        + ", but the log ends at "
                                        + node.end());
                    }
                    node.append(
                            new SimulatedReplicaNode.SimRecord(
                                    leaderEpoch, ((Ticket) ticket).recordId()));
                    appended = true;
                }
                case ReplicaEffect.AppendReplicated(var batches, long baseOffset) -> {
                    if (baseOffset != node.end()) {
                        throw ReplicaGroupInvariants.violation(
                                "push at offset "
                                        + baseOffset
                                        + ", but the log ends at "
                                        + node.end());
                    }
                    ((SimulatedReplicaNode.Pushed) batches).records().forEach(node::append);
                    appended = true;
                }
                case ReplicaEffect.RequestFlush _ -> flush(node);
                case ReplicaEffect.CompleteProduce(var ticket, var outcome) ->
                        invariants.onProduceCompleted(((Ticket) ticket).recordId(), outcome);
                case ReplicaEffect.Send(int toNode, var lane, var message) ->
                        scheduler.send(
                                node.id,
                                toNode,
                                lane.name(),
                                () -> receive(node.id, toNode, message));
                case ReplicaEffect.StartPush target ->
                        node.pushStreams.put(
                                target.follower(),
                                new SimulatedReplicaNode.PushState(
                                        target, node.replica().view().role().leaderEpoch()));
                case ReplicaEffect.ForcePush(int follower) -> {
                    if (node.pushStreams.containsKey(follower)) {
                        push(node, pushState(node, follower), 0);
                    }
                }
                case ReplicaEffect.StopPush(int follower) -> node.pushStreams.remove(follower);
                case ReplicaEffect.TruncateTo(long offset) -> truncate(node, offset);
                case ReplicaEffect.ResetTo(var reset) -> reset(node, reset);
                case ReplicaEffect.ResetToRemoteEnd _ ->
                        throw new AssertionError("the partition has no remote log");
                case ReplicaEffect.AdvanceLogStart(long offset) -> node.advanceLogStart(offset);
                case ReplicaEffect.ProposeIsr proposal -> propose(node, proposal);
                case ReplicaEffect.ConfirmFsync report -> {
                    var incarnation = node.incarnation;
                    scheduler.send(
                            node.id,
                            0,
                            "c",
                            () -> controller.confirm(node.id, incarnation, report));
                }
                case ReplicaEffect.ReportIncompleteLeader report when report.isLossUncertain() ->
                        scheduler.send(
                                node.id, 0, "c", () -> controller.replaceLeader(node.id, report));
                case ReplicaEffect.ReportIncompleteLeader retained ->
                        throw ReplicaGroupInvariants.violation(
                                "a leader lacks committed records: " + retained);
                case ReplicaEffect.AppendMarker _, ReplicaEffect.SendToCoordinator _ ->
                        throw ReplicaGroupInvariants.violation(
                                "there are no transactions: " + effect);
                case ReplicaEffect.ReadFingerprint _ ->
                        throw ReplicaGroupInvariants.violation(
                                "there is no quorum recovery: " + effect);
                case ReplicaEffect.AdvancePushWindow _,
                        ReplicaEffect.ReportCommittedTruncation _,
                        ReplicaEffect.ReportAbortAfterUncleanElection _,
                        ReplicaEffect.ReleasePushed _,
                        ReplicaEffect.CompleteFetch _ -> {}
            }
        }
        if (appended) {
            step(node, new ReplicaEvent.Appended(node.end()));
        }
        pump(node);
        invariants.onStep(node);
    }

    private static SimulatedReplicaNode.PushState pushState(
            SimulatedReplicaNode node, int follower) {
        return Objects.requireNonNull(node.pushStreams.get(follower));
    }

    private void pump(SimulatedReplicaNode node) {
        for (var pushState : new ArrayList<>(node.pushStreams.values())) {
            var first = pushState.next == pushState.target.fromOffset();
            if (pushState.next < node.start) {
                node.pushStreams.remove(pushState.target.follower());
                scheduler.schedule(
                        1,
                        () -> {
                            if (node.up) {
                                step(
                                        node,
                                        new ReplicaEvent.PushFailed(
                                                pushState.target.follower(),
                                                pushState.target.session()));
                            }
                        });
                continue;
            }
            if (first && node.end() == pushState.next && !pushState.started) {
                push(node, pushState, 0);
            }
            while (pushState.next < node.end()) {
                push(node, pushState, 1 + random.nextInt(3));
            }
        }
    }

    private void push(
            SimulatedReplicaNode node, SimulatedReplicaNode.PushState pushState, int count) {
        pushState.started = true;
        var records = new ArrayList<SimulatedReplicaNode.SimRecord>();
        var base = pushState.next;
        while (records.size() < count && pushState.next < node.end()) {
            records.add(node.at(pushState.next++));
        }
        var target = pushState.target;
        var message =
                new ReplicaMessage.Push(
                        target.session(),
                        pushState.leaderEpoch,
                        base,
                        records.isEmpty()
                                ? PushedBatches.NONE
                                : new SimulatedReplicaNode.Pushed(records),
                        node.replica().view().highWatermark(),
                        node.start);
        scheduler.send(
                node.id,
                target.follower(),
                target.lane().name(),
                () -> receive(node.id, target.follower(), message));
    }

    private void receive(int from, int to, ReplicaMessage message) {
        var node = node(to);
        if (node.up) {
            step(node, new ReplicaEvent.Received(from, message));
        }
    }

    private void flush(SimulatedReplicaNode node) {
        if (node.flushing || node.truncating) {
            return;
        }
        node.flushing = true;
        var end = node.end();
        var incarnation = node.incarnation;
        var generation = node.generation;
        scheduler.schedule(
                1 + random.nextInt(maxFlushMs),
                () -> {
                    if (!node.up || !node.incarnation.equals(incarnation)) {
                        return;
                    }
                    node.flushing = false;
                    if (node.generation == generation) {
                        node.durable = Math.max(node.durable, end);
                    }
                    step(node, new ReplicaEvent.FlushDone(node.durable));
                });
    }

    private void truncate(SimulatedReplicaNode node, long offset) {
        truncations++;
        runTruncation(
                node,
                () -> {
                    node.truncate(offset);
                    return new ReplicaEvent.Truncated(node.end());
                });
    }

    private void reset(SimulatedReplicaNode node, ReplicaMessage.Reset reset) {
        resets++;
        runTruncation(
                node,
                () -> {
                    node.reset(
                            reset.logStart(),
                            LeaderEpochHistory.decode(reset.epochHistory().duplicate()));
                    return new ReplicaEvent.ResetDone(node.start);
                });
    }

    private void runTruncation(SimulatedReplicaNode node, Supplier<ReplicaEvent> work) {
        node.truncating = true;
        var incarnation = node.incarnation;
        scheduler.schedule(
                1 + random.nextInt(40),
                () -> {
                    if (node.up && node.incarnation.equals(incarnation)) {
                        node.truncating = false;
                        var done = work.get();
                        invariants.checkMembers("a truncation on node " + node.id);
                        step(node, done);
                    }
                });
    }

    private void propose(SimulatedReplicaNode node, ReplicaEffect.ProposeIsr proposal) {
        var incarnation = node.incarnation;
        scheduler.send(
                node.id,
                0,
                "c",
                () -> {
                    var outcome = controller.alter(node.id, incarnation, proposal);
                    invariants.checkMembers("an ISR proposal from node " + node.id);
                    scheduler.send(
                            0,
                            node.id,
                            "c",
                            () -> {
                                if (node.up && node.incarnation.equals(incarnation)) {
                                    step(
                                            node,
                                            new ReplicaEvent.IsrResponse(
                                                    proposal.proposalNumber(), outcome));
                                }
                            });
                });
    }
}
