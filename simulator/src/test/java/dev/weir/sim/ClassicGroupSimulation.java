// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.common.TopicIdPartition;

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
final class ClassicGroupSimulation extends CoordinatorSimulation {

    static final String GROUP = "g";
    static final int PARTITIONS = 5;
    private static final UUID TOPIC = SimGroupMetadata.topicId(1);
    private static final GroupCoordinatorSettings SETTINGS =
            new GroupCoordinatorSettings(2_000, 200, 100, 1_000_000_000L, 2_000, 100, 300);
    private static final long HEAL_AT_MS = 15_000;
    private static final long END_MS = 27_000;

    private final ClassicGroupCounters counters = new ClassicGroupCounters();
    private final SimOffsetsLog.Plan logPlan;
    private final SimCoordinatorNode node;
    private final List<SimClassicMember> members = new ArrayList<>();
    private final Map<TopicIdPartition, CommittedOffset> committed = new HashMap<>();
    private long calls;
    private int highestSyncedGeneration;

    /// Whether the committed log ends with member records that no generation record follows.
    private boolean isGenerationIncomplete;

    static SimulationResult run(long seed, boolean isTracing) {
        return new ClassicGroupSimulation(seed, isTracing).run(seed);
    }

    private ClassicGroupSimulation(long seed, boolean isTracing) {
        super(seed, isTracing);
        // Mostly small batches, so that a failover often interrupts the records of a generation.
        logPlan =
                new SimOffsetsLog.Plan(
                        engine.pick(50, 200),
                        engine.pick(100, 250, 250, 1 << 20),
                        engine.pick(0, 3, 10));
        node = new SimCoordinatorNode(this, 1);
        nodes().add(node);
        for (int i = 0; i < 2 + engine.nextInt(3); i++) {
            members.add(new SimClassicMember(this, "p" + i));
        }
    }

    static TopicIdPartition partition(int number) {
        return new TopicIdPartition(TOPIC, number);
    }

    private SimulationResult run(long seed) {
        @Nullable InvariantViolation violation = null;
        try {
            metadata().start(node.id());
            metadata().create("t", PARTITIONS);
            node.start();
            members.forEach(member -> engine.schedule(engine.nextInt(500), "start", member::start));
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

    @Override
    ClassicGroupCounters counters() {
        return counters;
    }

    @Override
    SimOffsetsLog.Plan logPlan() {
        return logPlan;
    }

    /// Sends a request to the coordinator. The request or its response may be lost.
    ///
    /// @return the request's id
    long send(
            SimulationEngine.Process sender,
            LongFunction<GroupEvent> request,
            Consumer<GroupEffect> callback) {
        long call = ++calls;
        if (isFaulty() && engine.chance(30)) {
            counters.lost++;
            return call;
        }
        boolean isResponseLost = isFaulty() && engine.chance(30);
        var listener =
                new CoordinatorListener<GroupEffect>() {
                    @Override
                    public void onEffect(GroupEffect response) {
                        trackSyncedGeneration(response);
                        if (engine.isTracing()) {
                            engine.trace(response.toString());
                        }
                        if (!isResponseLost) {
                            engine.scheduleOn(
                                    sender,
                                    1 + engine.nextInt(30),
                                    "response",
                                    () -> callback.accept(response));
                        }
                    }

                    @Override
                    public void onNotCoordinator() {
                        // The member's request timeout makes it try again.
                    }
                };
        engine.scheduleOn(
                node,
                1 + engine.nextInt(30),
                "request",
                () -> node.submit(GROUP, call, request.apply(call), listener));
        return call;
    }

    @Override
    void onCommitted(GroupStateRecord record, boolean isLast) {
        isGenerationIncomplete =
                record instanceof GroupStateRecord.ClassicMemberSaved
                        || record instanceof GroupStateRecord.ClassicMemberRemoved;
        if (isGenerationIncomplete && isLast && isFaulty() && engine.chance(150)) {
            engine.schedule(0, "fault", () -> metadata().lead(node.id()));
        }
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

    /// Tracks the highest generation in which a member received its assignment.
    private void trackSyncedGeneration(GroupEffect effect) {
        if (effect instanceof GroupEffect.ClassicReply(_, ClassicResponse.Synced(var of, _))) {
            counters.generations += of.number() > highestSyncedGeneration ? 1 : 0;
            highestSyncedGeneration = Math.max(highestSyncedGeneration, of.number());
        }
    }

    private void injectRandomFault() {
        if (!isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(900), "fault", this::injectRandomFault);
        var member = members.get(engine.nextInt(members.size()));
        switch (engine.nextInt(4)) {
            case 0 -> metadata().lead(node.id());
            case 1 -> member.crash();
            default -> member.pause(engine.nextInt(4_000));
        }
    }

    @Override
    ObservedGroupShard newShard(int leaderEpoch) {
        return new ObservedGroupShard(SETTINGS) {
            @Override
            void afterLoad() {
                counters.coordinators++;
                counters.partialWrites += isGenerationIncomplete ? 1 : 0;
                checkRecovered(groups());
            }
        };
    }

    private void checkRecovered(List<GroupSnapshot> groups) {
        int known =
                groups.stream()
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

    @Override
    void heal() {
        engine.trace("HEAL");
        super.heal();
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
