// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicProtocol;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.classic.core.Opaque;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// A program that is a member of a classic group: joins, gets its part, reads on from what was
/// committed, commits, and joins again when it is told to.
final class ClassicProgram implements Engine.Process {

    private static final int SESSION_MS = 2_000;
    private static final int REBALANCE_MS = 1_500;

    /// After that an answer is given up.
    private static final int PATIENCE_MS = 2_500;

    private final ClassicSimulation simulation;
    private final Engine engine;
    private final String name;
    private final Map<Integer, Long> positions = new TreeMap<>();
    private long life;
    private long lives;
    private long stoppedUntilMs;
    private String memberId = "";
    private int generation;

    /// Rises with each question of which only the last matters.
    private long turn;

    ClassicProgram(ClassicSimulation simulation, String name) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.name = name;
    }

    @Override
    public long life() {
        return life;
    }

    @Override
    public long stoppedUntilMs() {
        return stoppedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    int generation() {
        return generation;
    }

    Set<Integer> partitions() {
        return positions.keySet();
    }

    void start() {
        if (life == 0) {
            life = ++lives;
            memberId = "";
            join();
            engine.on(this, 100, "work", this::work);
        }
    }

    void crash() {
        if (life > 0) {
            simulation.tally().crashes++;
            life = 0;
            stoppedUntilMs = 0;
            positions.clear();
            engine.at(engine.below(2_000), "start", this::start);
        }
    }

    void pause(int ms) {
        stoppedUntilMs = engine.nowMs() + ms;
    }

    void heal() {
        stoppedUntilMs = 0;
        engine.release(this);
    }

    private void join() {
        positions.clear();
        long now = ++turn;
        var self =
                new ClassicMember(
                        memberId,
                        "",
                        name,
                        "",
                        SESSION_MS,
                        REBALANCE_MS,
                        List.of(new ClassicProtocol("any", Opaque.EMPTY)),
                        0,
                        Opaque.EMPTY);
        long call =
                simulation.ask(
                        this,
                        number ->
                                new GroupEvent.Classic(
                                        new ClassicEvent.Joined(
                                                number,
                                                name + "." + lives + "." + number,
                                                self,
                                                "sim",
                                                true,
                                                true)),
                        effect -> {
                            if (turn == now) {
                                joined(((GroupEffect.ClassicAnswered) effect).answer());
                            }
                        });
        engine.on(
                this,
                PATIENCE_MS,
                "no answer to a join",
                () -> {
                    if (turn == now) {
                        simulation.ask(
                                this,
                                _ -> new GroupEvent.Classic(new ClassicEvent.HungUp(call)),
                                _ -> {});
                        join();
                    }
                });
    }

    private void joined(ClassicAnswer answer) {
        switch (answer) {
            case ClassicAnswer.IdGiven(var given) -> {
                memberId = given;
                join();
            }
            case ClassicAnswer.Joined joined -> {
                generation = joined.generation().number();
                sync(share(joined));
            }
            case ClassicAnswer.Refused(var why) -> again(why);
            default -> throw new IllegalStateException("not for a join: " + answer);
        }
    }

    private void again(ClassicRefusal why) {
        positions.clear();
        if (why == ClassicRefusal.UNKNOWN_MEMBER) {
            memberId = "";
        }
        long now = ++turn;
        engine.on(
                this,
                // What it committed last has arrived by then.
                40,
                "join again",
                () -> {
                    if (turn == now) {
                        join();
                    }
                });
    }

    private static Map<String, Opaque> share(ClassicAnswer.Joined joined) {
        var parts = new HashMap<String, Opaque>();
        int members = joined.members().size();
        for (int i = 0; i < members; i++) {
            var part = new byte[(ClassicSimulation.PARTITIONS - i + members - 1) / members];
            for (int k = 0; k < part.length; k++) {
                part[k] = (byte) (i + k * members);
            }
            parts.put(joined.members().get(i).memberId(), Opaque.of(part));
        }
        return parts;
    }

    private ClassicEvent.Who who() {
        return new ClassicEvent.Who(memberId, "", generation);
    }

    private void sync(Map<String, Opaque> parts) {
        long now = ++turn;
        var who = who();
        simulation.ask(
                this,
                number ->
                        new GroupEvent.Classic(new ClassicEvent.Synced(number, who, "", "", parts)),
                effect -> {
                    if (turn != now) {
                        return;
                    }
                    switch (((GroupEffect.ClassicAnswered) effect).answer()) {
                        case ClassicAnswer.Synced(_, var part) -> begin(part);
                        case ClassicAnswer.Refused(var why) -> again(why);
                        default -> throw new IllegalStateException("not for a sync: " + effect);
                    }
                });
        engine.on(
                this,
                PATIENCE_MS,
                "no answer to a sync",
                () -> {
                    if (turn == now) {
                        join();
                    }
                });
    }

    /// Goes on where the group got.
    private void begin(Opaque part) {
        long now = ++turn;
        simulation.ask(
                this,
                GroupEvent.OffsetsAsked::new,
                effect -> {
                    if (turn == now) {
                        var offsets = ((GroupEffect.OffsetsShown) effect).offsets();
                        for (byte partition : part.copy()) {
                            var known = offsets.get(ClassicSimulation.partition(partition));
                            positions.put((int) partition, known == null ? 0 : known.offset());
                        }
                        turn++;
                    }
                });
        engine.on(
                this,
                500,
                "no offsets",
                () -> {
                    if (turn == now) {
                        begin(part);
                    }
                });
    }

    private void commit(
            ClassicEvent.Who who, SortedMap<TopicIdPartition, CommittedOffset> offsets) {
        simulation.ask(
                this,
                number -> new GroupEvent.Progressed(number, who, offsets),
                effect -> {
                    if (((GroupEffect.ProgressTaken) effect).why().isPresent()) {
                        simulation.tally().refused++;
                    }
                });
    }

    /// Reads, commits and says that it is alive.
    private void work() {
        engine.on(this, 60 + engine.below(100), "work", this::work);
        long now = turn;
        var who = who();
        if (!positions.isEmpty()) {
            positions.replaceAll((_, position) -> position + 1 + engine.below(9));
            var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
            positions.forEach(
                    (partition, position) ->
                            offsets.put(
                                    ClassicSimulation.partition(partition),
                                    new CommittedOffset(position, who.toString(), 0)));
            if (engine.chance(60)) {
                // On a connection that hangs: it arrives when the program has gone on without it.
                engine.on(
                        this,
                        200 + engine.below(1_500),
                        "late commit",
                        () -> {
                            if (generation != who.generation()) {
                                commit(who, offsets);
                            }
                        });
            } else {
                commit(who, offsets);
            }
            simulation.ask(
                    this,
                    number -> new GroupEvent.Classic(new ClassicEvent.Beat(number, who)),
                    effect -> {
                        boolean isOver =
                                ((GroupEffect.ClassicAnswered) effect).answer()
                                        instanceof ClassicAnswer.Refused;
                        if (isOver && turn == now) {
                            again(
                                    ((ClassicAnswer.Refused)
                                                    ((GroupEffect.ClassicAnswered) effect).answer())
                                            .why());
                        }
                    });
        }
    }
}
