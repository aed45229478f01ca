// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.CoordinatorTimestamp;
import dev.weir.broker.group.core.GroupCoordinatorSettings;
import dev.weir.broker.group.core.GroupCoordinatorShard;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupStateRecord;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Simulates a consumer group that uses Kafka's classic rebalance protocol, for one seed. The real
/// coordinator repeatedly fails over and reloads its log, while simulated members compute the
/// assignment.
///
/// It checks these invariants:
///
/// - `K`: no other member, and no member of an earlier generation, moves a committed offset
///   backwards.
/// - `M`: a new coordinator recovers every generation in which a member received its assignment.
/// - `L`: some time after the last fault, each partition has exactly one consumer, and all members
///   are in the same generation.
final class ClassicGroupSimulation {

    static final String GROUP = "g";
    static final int PARTITIONS = 5;
    private static final UUID TOPIC = new UUID(7, 7);
    private static final GroupCoordinatorSettings SETTINGS =
            new GroupCoordinatorSettings(2_000, 200, 100, 1_000_000_000L, 2_000, 100, 300);
    private static final long HEAL_AT_MS = 15_000;
    private static final long END_MS = 27_000;

    private final SimulationEngine engine;
    private final ClassicGroupCounters counters = new ClassicGroupCounters();
    private final ClusterImage image;
    private final List<SimClassicMember> members = new ArrayList<>();
    private final List<GroupStateRecord> log = new ArrayList<>();
    private final Map<TopicIdPartition, CommittedOffset> committed = new HashMap<>();
    private final Map<Long, Consumer<GroupEffect>> waiting = new HashMap<>();
    private GroupCoordinatorShard shard = new GroupCoordinatorShard(SETTINGS);
    private List<GroupStateRecord> pending = List.of();
    private long calls;
    private int epoch;
    private int highestSyncedGeneration;
    private boolean isFaulty = true;

    static SimulationResult run(long seed, boolean isTracing) {
        return new ClassicGroupSimulation(seed, isTracing).run(seed);
    }

    private ClassicGroupSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(TOPIC, "t"));
        for (int i = 0; i < PARTITIONS; i++) {
            records.add(new PartitionCreated(TOPIC, i, onNode(1)));
        }
        image = ClusterImage.EMPTY.with(records);
        for (int i = 0; i < 2 + engine.nextInt(3); i++) {
            members.add(new SimClassicMember(this, "p" + i));
        }
    }

    private static PartitionState onNode(int node) {
        return PartitionState.builder(List.of(node), List.of(new UUID(0, node))).build();
    }

    static TopicIdPartition partition(int number) {
        return new TopicIdPartition(TOPIC, number);
    }

    private SimulationResult run(long seed) {
        @Nullable InvariantViolation violation = null;
        try {
            shard.onLoaded(image, time());
            members.forEach(member -> engine.schedule(engine.nextInt(500), "start", member::start));
            engine.schedule(50, "tick", this::tick);
            engine.schedule(1_000, "fault", this::injectRandomFault);
            engine.schedule(HEAL_AT_MS, "heal", this::heal);
            while (engine.step(END_MS)) {
                // Invariants are checked inside the event handlers.
            }
            checkFinalState();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                members.size() + " applications",
                trace);
    }

    SimulationEngine engine() {
        return engine;
    }

    ClassicGroupCounters counters() {
        return counters;
    }

    private CoordinatorTimestamp time() {
        return new CoordinatorTimestamp(engine.nowMs(), 1_700_000_000_000L + engine.nowMs());
    }

    /// Sends a request to the coordinator. The request or its response may be lost.
    ///
    /// @return the request's id
    long send(
            SimulationEngine.Process sender,
            LongFunction<GroupEvent> request,
            Consumer<GroupEffect> callback) {
        long call = ++calls;
        if (isFaulty && engine.chance(30)) {
            counters.lost++;
            return call;
        }
        boolean isResponseLost = isFaulty && engine.chance(30);
        engine.schedule(
                1 + engine.nextInt(30),
                "request",
                () -> {
                    waiting.put(
                            call,
                            response -> {
                                if (!isResponseLost) {
                                    engine.scheduleOn(
                                            sender,
                                            1 + engine.nextInt(30),
                                            "response",
                                            () -> callback.accept(response));
                                }
                            });
                    applyOutput(shard.handle(GROUP, request.apply(call), time()));
                });
        return call;
    }

    private void applyOutput(GroupCoordinatorShard.Output output) {
        for (var effect : output.effects()) {
            trackSyncedGeneration(effect);
            var listener = waiting.remove(effect.recipient());
            if (listener != null) {
                engine.trace(effect.toString());
                listener.accept(effect);
            }
        }
        if (!output.records().isEmpty()) {
            pending = output.records();
            int inEpoch = epoch;
            engine.schedule(
                    1 + engine.nextInt(isFaulty ? 200 : 5),
                    "committed",
                    () -> {
                        if (epoch == inEpoch) {
                            persist(pending);
                            pending = List.of();
                            applyOutput(shard.onCommitted(time()));
                        }
                    });
        }
    }

    private void persist(List<GroupStateRecord> records) {
        for (var record : records) {
            log.add(record);
            if (record instanceof GroupStateRecord.GenerationRemoved) {
                // All members have left and the group is deleted, so generations start again.
                highestSyncedGeneration = 0;
            }
            if (record instanceof GroupStateRecord.OffsetSaved(_, var partition, var offset)) {
                var before = committed.put(partition, offset);
                boolean wentBackwards =
                        before != null
                                && offset.offset() < before.offset()
                                && !offset.metadata().equals(before.metadata());
                if (wentBackwards) {
                    throw new InvariantViolation(
                            "K",
                            "the committed offset of "
                                    + partition
                                    + " went back from "
                                    + before
                                    + " to "
                                    + offset);
                }
                counters.commits++;
            }
        }
    }

    /// Tracks the highest generation in which a member received its assignment.
    private void trackSyncedGeneration(GroupEffect effect) {
        if (effect instanceof GroupEffect.ClassicReply(_, ClassicResponse.Synced(var of, _))) {
            counters.generations += of.number() > highestSyncedGeneration ? 1 : 0;
            highestSyncedGeneration = Math.max(highestSyncedGeneration, of.number());
        }
    }

    private void tick() {
        engine.schedule(50, "tick", this::tick);
        if (shard.deadlineMs() <= engine.nowMs()) {
            applyOutput(shard.tick(time()));
        }
    }

    private void injectRandomFault() {
        if (!isFaulty) {
            return;
        }
        engine.schedule(1 + engine.nextInt(900), "fault", this::injectRandomFault);
        var member = members.get(engine.nextInt(members.size()));
        switch (engine.nextInt(4)) {
            case 0 -> failOver();
            case 1 -> member.crash();
            default -> member.pause(engine.nextInt(4_000));
        }
    }

    /// Fails over to a new coordinator, which replays the log. A random prefix of the pending
    /// records survives.
    private void failOver() {
        int survived = engine.nextInt(pending.size() + 1);
        counters.coordinators++;
        counters.partialWrites += survived > 0 && survived < pending.size() ? 1 : 0;
        engine.trace("coordinator failover; kept " + survived + " of " + pending);
        persist(pending.subList(0, survived));
        pending = List.of();
        epoch++;
        waiting.clear();
        shard = new GroupCoordinatorShard(SETTINGS);
        log.forEach(shard::replay);
        applyOutput(shard.onLoaded(image, time()));
        int known =
                shard.groups().stream()
                        .mapToInt(group -> group.classic().generation().number())
                        .max()
                        .orElse(0);
        if (known < highestSyncedGeneration) {
            throw new InvariantViolation(
                    "M",
                    "members received generation "
                            + highestSyncedGeneration
                            + ", but the log only has generation "
                            + known);
        }
    }

    private void heal() {
        engine.trace("HEAL");
        isFaulty = false;
        members.forEach(SimClassicMember::heal);
    }

    private void checkFinalState() {
        var read = new TreeSet<Integer>();
        var generations = new TreeSet<Integer>();
        for (var member : members) {
            generations.add(member.generation());
            for (int partition : member.partitions()) {
                if (!read.add(partition)) {
                    throw new InvariantViolation(
                            "L", "partition " + partition + " has two consumers");
                }
            }
        }
        if (read.size() != PARTITIONS || generations.size() != 1) {
            throw new InvariantViolation(
                    "L",
                    "the group did not converge: partitions "
                            + read
                            + " are assigned, in generations "
                            + generations);
        }
    }
}
