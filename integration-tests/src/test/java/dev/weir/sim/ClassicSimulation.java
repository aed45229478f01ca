// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupRecord;
import dev.weir.broker.group.core.GroupSettings;
import dev.weir.broker.group.core.GroupShard;
import dev.weir.broker.group.core.GroupTime;
import dev.weir.common.DeletionBoundary;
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
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// One run of one seed of a classic group: the real coordinator, again and again on what its log
/// kept, and members that share partitions by themselves.
///
/// - `K` kept: what was committed goes back by no other member, and by none of an earlier
///   generation
/// - `M` memory: a coordinator knows every generation in which a member got its part
/// - `L`: a while after the last fault each partition has one reader, all of the same generation
final class ClassicSimulation {

    static final String GROUP = "g";
    static final int PARTITIONS = 5;
    private static final UUID TOPIC = new UUID(7, 7);
    private static final GroupSettings SETTINGS =
            new GroupSettings(2_000, 200, 100, 1_000_000_000L, 2_000, 100, 300);
    private static final long HEAL_AT_MS = 15_000;
    private static final long END_MS = 27_000;

    private final Engine engine;
    private final ClassicCounters tally = new ClassicCounters();
    private final ClusterImage image;
    private final List<ClassicProgram> programs = new ArrayList<>();
    private final List<GroupRecord> log = new ArrayList<>();
    private final Map<TopicIdPartition, CommittedOffset> committed = new HashMap<>();
    private final Map<Long, Consumer<GroupEffect>> waiting = new HashMap<>();
    private GroupShard shard = new GroupShard(SETTINGS);
    private List<GroupRecord> pending = List.of();
    private long calls;
    private int epoch;
    private int told;
    private boolean isFaulty = true;

    static Outcome run(long seed, boolean isTracing) {
        return new ClassicSimulation(seed, isTracing).run(seed);
    }

    private ClassicSimulation(long seed, boolean isTracing) {
        engine = new Engine(seed, isTracing);
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(TOPIC, "t"));
        for (int i = 0; i < PARTITIONS; i++) {
            records.add(new PartitionCreated(TOPIC, i, onNode(1)));
        }
        image = ClusterImage.EMPTY.with(records);
        for (int i = 0; i < 2 + engine.below(3); i++) {
            programs.add(new ClassicProgram(this, "p" + i));
        }
    }

    private static PartitionState onNode(int node) {
        return new PartitionState(
                List.of(node),
                List.of(new UUID(0, node)),
                List.of(node),
                List.of(),
                List.of(),
                OptionalInt.of(node),
                0,
                0,
                false,
                DeletionBoundary.NONE);
    }

    static TopicIdPartition partition(int number) {
        return new TopicIdPartition(TOPIC, number);
    }

    private Outcome run(long seed) {
        @Nullable Violation violation = null;
        try {
            shard.begin(image, time());
            programs.forEach(program -> engine.at(engine.below(500), "start", program::start));
            engine.at(50, "tick", this::tick);
            engine.at(1_000, "fault", this::fault);
            engine.at(HEAL_AT_MS, "heal", this::heal);
            while (engine.step(END_MS)) {
                // Every event is checked where it happens.
            }
            rest();
        } catch (Violation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new Violation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new Outcome(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                tally,
                programs.size() + " programs",
                trace);
    }

    Engine engine() {
        return engine;
    }

    ClassicCounters tally() {
        return tally;
    }

    private GroupTime time() {
        return new GroupTime(engine.nowMs(), 1_700_000_000_000L + engine.nowMs());
    }

    /// Asks the coordinator. The question or its answer may be lost.
    ///
    /// @return the question's number
    long ask(Engine.Process who, LongFunction<GroupEvent> question, Consumer<GroupEffect> then) {
        long call = ++calls;
        if (isFaulty && engine.chance(30)) {
            tally.lost++;
            return call;
        }
        boolean isAnswerLost = isFaulty && engine.chance(30);
        engine.at(
                1 + engine.below(30),
                "question",
                () -> {
                    waiting.put(
                            call,
                            answer -> {
                                if (!isAnswerLost) {
                                    engine.on(
                                            who,
                                            1 + engine.below(30),
                                            "answer",
                                            () -> then.accept(answer));
                                }
                            });
                    carryOut(shard.on(GROUP, question.apply(call), time()));
                });
        return call;
    }

    private void carryOut(GroupShard.Output output) {
        for (var effect : output.effects()) {
            told(effect);
            var listener = waiting.remove(effect.to());
            if (listener != null) {
                engine.trace(effect.toString());
                listener.accept(effect);
            }
        }
        if (!output.records().isEmpty()) {
            pending = output.records();
            int inEpoch = epoch;
            engine.at(
                    1 + engine.below(isFaulty ? 200 : 5),
                    "committed",
                    () -> {
                        if (epoch == inEpoch) {
                            keep(pending);
                            pending = List.of();
                            carryOut(shard.committed(time()));
                        }
                    });
        }
    }

    private void keep(List<GroupRecord> records) {
        for (var record : records) {
            log.add(record);
            if (record instanceof GroupRecord.GenerationRemoved) {
                // All had gone, and the group is forgotten.
                told = 0;
            }
            if (record instanceof GroupRecord.OffsetSaved(_, var partition, var offset)) {
                var before = committed.put(partition, offset);
                boolean isBack =
                        before != null
                                && offset.offset() < before.offset()
                                && !offset.metadata().equals(before.metadata());
                if (isBack) {
                    throw new Violation(
                            "K", partition + " went back from " + before + " to " + offset);
                }
                tally.commits++;
            }
        }
    }

    /// Members get their parts of a generation.
    private void told(GroupEffect effect) {
        if (effect instanceof GroupEffect.ClassicAnswered(_, ClassicAnswer.Synced(var of, _))) {
            tally.generations += of.number() > told ? 1 : 0;
            told = Math.max(told, of.number());
        }
    }

    private void tick() {
        engine.at(50, "tick", this::tick);
        if (shard.deadlineMs() <= engine.nowMs()) {
            carryOut(shard.tick(time()));
        }
    }

    private void fault() {
        if (!isFaulty) {
            return;
        }
        engine.at(1 + engine.below(900), "fault", this::fault);
        var program = programs.get(engine.below(programs.size()));
        switch (engine.below(4)) {
            case 0 -> failOver();
            case 1 -> program.crash();
            default -> program.pause(engine.below(4_000));
        }
    }

    /// Another node reads what the log kept of the last lot, and goes on.
    private void failOver() {
        int kept = engine.below(pending.size() + 1);
        tally.coordinators++;
        tally.tornLots += kept > 0 && kept < pending.size() ? 1 : 0;
        engine.trace("another coordinator; kept " + kept + " of " + pending);
        keep(pending.subList(0, kept));
        pending = List.of();
        epoch++;
        waiting.clear();
        shard = new GroupShard(SETTINGS);
        log.forEach(shard::replay);
        carryOut(shard.begin(image, time()));
        int known =
                shard.groups().stream()
                        .mapToInt(group -> group.classic().generation().number())
                        .max()
                        .orElse(0);
        if (known < told) {
            throw new Violation("M", "members know generation " + told + ", the log " + known);
        }
    }

    private void heal() {
        engine.trace("HEAL");
        isFaulty = false;
        programs.forEach(ClassicProgram::heal);
    }

    private void rest() {
        var read = new TreeSet<Integer>();
        var generations = new TreeSet<Integer>();
        for (var program : programs) {
            generations.add(program.generation());
            for (int partition : program.partitions()) {
                if (!read.add(partition)) {
                    throw new Violation("L", partition + " has two readers");
                }
            }
        }
        if (read.size() != PARTITIONS || generations.size() != 1) {
            throw new Violation("L", read + " are read, in generations " + generations);
        }
    }
}
