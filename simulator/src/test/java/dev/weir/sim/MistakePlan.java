// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.MistakePlan.Kind.CLONE;
import static dev.weir.sim.MistakePlan.Kind.CORRUPT_FILE;
import static dev.weir.sim.MistakePlan.Kind.CRASH;
import static dev.weir.sim.MistakePlan.Kind.CUT_POWER;
import static dev.weir.sim.MistakePlan.Kind.DELETE_FILE;
import static dev.weir.sim.MistakePlan.Kind.EXPIRE_TOMBSTONES;
import static dev.weir.sim.MistakePlan.Kind.FOLLOW_ADVICE;
import static dev.weir.sim.MistakePlan.Kind.FORM_AGAIN;
import static dev.weir.sim.MistakePlan.Kind.LAG;
import static dev.weir.sim.MistakePlan.Kind.RECOVER_QUORUM;
import static dev.weir.sim.MistakePlan.Kind.RESTORE_OLDER_COPY;
import static dev.weir.sim.MistakePlan.Kind.RUN_BACKUP;
import static dev.weir.sim.MistakePlan.Kind.WIPE;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The randomly generated scenario for one [MistakeSimulation]: the size of the cluster, and a
/// sequence of faults and operator mistakes (*steps*), such as wiping a disk. Any step can follow
/// any other, but the generator favors steps that interact with the previous step.
///
/// @param voterCount the number of voters in the metadata quorum. Nodes 1 to `voterCount` vote, and
///   the other nodes do not
record MistakePlan(int nodeCount, int voterCount, int replicationFactor, List<Step> steps) {

    private static final int MAX_STEPS = 6;

    enum Kind {
        CRASH,
        CUT_POWER,
        LAG,
        WIPE,
        RESTORE_OLDER_COPY,
        CLONE,
        DELETE_FILE,
        CORRUPT_FILE,
        EXPIRE_TOMBSTONES,
        RECOVER_QUORUM,
        FORM_AGAIN,
        RUN_BACKUP,
        FOLLOW_ADVICE
    }

    /// @param nodes the ids of the affected nodes, unless the step affects the whole cluster
    /// @param startsNodes whether all stopped nodes are started after the step
    record Step(Kind kind, List<Integer> nodes, boolean startsNodes) {
        @Override
        public String toString() {
            return kind + " " + nodes + (startsNodes ? "" : " (no start)");
        }
    }

    static MistakePlan random(SimulationEngine engine) {
        return switch (engine.nextInt(20)) {
            case 0, 1, 2, 3 -> withOneDamagedNode(engine);
            case 4, 5 -> withUncleanElection(engine);
            case 6, 7, 8 -> withDamageAfterPowerCut(engine);
            case 9, 10 -> withReplacedMetadata(engine);
            case 11, 12 -> withCopyFromBeforeCompaction(engine);
            default -> withAnySteps(engine);
        };
    }

    /// Returns a plan in which a lagging node is elected while the others are down.
    private static MistakePlan withUncleanElection(SimulationEngine engine) {
        int nodeCount = engine.pick(4, 5);
        int lagging = 2 + engine.nextInt(nodeCount - 1);
        var others = ids(nodeCount).stream().filter(id -> id != 1 && id != lagging).toList();
        var first =
                List.of(
                        new Step(LAG, List.of(lagging), true),
                        new Step(CRASH, others, false),
                        new Step(FOLLOW_ADVICE, ids(nodeCount), engine.chance(500)));
        return new MistakePlan(nodeCount, 1, 3, steps(engine, nodeCount, 1, first));
    }

    /// Returns a plan that damages a file while only the journal has the last records.
    private static MistakePlan withDamageAfterPowerCut(SimulationEngine engine) {
        int nodeCount = engine.pick(1, 3, 3);
        int voterCount = engine.pick(1, nodeCount);
        var damage = engine.chance(500) ? CORRUPT_FILE : DELETE_FILE;
        var first =
                List.of(
                        new Step(CUT_POWER, ids(nodeCount), false),
                        new Step(damage, List.of(1 + engine.nextInt(voterCount)), true));
        return new MistakePlan(
                nodeCount, voterCount, nodeCount, steps(engine, nodeCount, voterCount, first));
    }

    /// Returns a plan in which all voters are restored or wiped, and the observers are not.
    private static MistakePlan withReplacedMetadata(SimulationEngine engine) {
        int voterCount = engine.pick(1, 1, 2, 3, 3);
        int nodeCount = voterCount + engine.pick(1, 1, 2);
        var replacement = engine.nextInt(4) == 0 ? WIPE : RESTORE_OLDER_COPY;
        var first =
                List.of(
                        new Step(CRASH, ids(nodeCount), true),
                        new Step(replacement, ids(voterCount), true),
                        new Step(FOLLOW_ADVICE, ids(nodeCount), true));
        int replicationFactor = Math.min(nodeCount, engine.pick(2, 3, 3));
        return new MistakePlan(
                nodeCount,
                voterCount,
                replicationFactor,
                steps(engine, nodeCount, voterCount, first));
    }

    /// Returns a plan that restores a replica which has missed removed tombstones and markers.
    private static MistakePlan withCopyFromBeforeCompaction(SimulationEngine engine) {
        var first =
                List.of(
                        new Step(EXPIRE_TOMBSTONES, ids(3), true),
                        new Step(RESTORE_OLDER_COPY, List.of(1 + engine.nextInt(3)), true));
        return new MistakePlan(3, 3, 3, steps(engine, 3, 3, first));
    }

    private static MistakePlan withAnySteps(SimulationEngine engine) {
        int nodeCount = engine.pick(1, 2, 3, 3, 3, 3, 3, 3, 4, 5);
        int voterCount = Math.min(nodeCount, engine.pick(1, 1, 2, 3, 3, 3, 3));
        int replicationFactor = Math.min(nodeCount, engine.pick(1, 2, 3, 3, 3, 3, 3, 3));
        return new MistakePlan(
                nodeCount,
                voterCount,
                replicationFactor,
                steps(engine, nodeCount, voterCount, List.of()));
    }

    /// Returns a plan that damages only one of three voters, which needs no operator.
    private static MistakePlan withOneDamagedNode(SimulationEngine engine) {
        var damaged = List.of(1 + engine.nextInt(3));
        var steps = new ArrayList<Step>();
        for (var step : steps(engine, 3, 3, List.of())) {
            steps.add(
                    switch (step.kind()) {
                        case WIPE, RESTORE_OLDER_COPY, CLONE, DELETE_FILE, CORRUPT_FILE ->
                                new Step(step.kind(), damaged, step.startsNodes());
                        case LAG, RECOVER_QUORUM, FORM_AGAIN, RUN_BACKUP, FOLLOW_ADVICE ->
                                new Step(CUT_POWER, ids(3), false);
                        case CRASH, CUT_POWER, EXPIRE_TOMBSTONES -> step;
                    });
        }
        return new MistakePlan(3, 3, 3, List.copyOf(steps));
    }

    /// Returns up to six steps that begin with `first`. In half of the cases there are no others,
    /// because a later step can hide a fault.
    private static List<Step> steps(
            SimulationEngine engine, int nodeCount, int voterCount, List<Step> first) {
        if (!first.isEmpty() && engine.chance(500)) {
            return first;
        }
        var steps = new ArrayList<>(first);
        int count = engine.pick(2, 3, 4, 5, MAX_STEPS, MAX_STEPS);
        while (steps.size() < count) {
            var kinds =
                    steps.isEmpty() || engine.nextInt(4) == 0
                            ? List.of(Kind.values())
                            : interactingWith(steps.getLast().kind());
            var kind = kinds.get(engine.nextInt(kinds.size()));
            var previous = steps.isEmpty() ? List.<Integer>of() : steps.getLast().nodes();
            var nodes = nodes(engine, kind, ids(nodeCount), ids(voterCount), previous);
            boolean isCrash = kind == CRASH || kind == CUT_POWER;
            steps.add(new Step(kind, nodes, engine.chance(isCrash ? 333 : 750)));
        }
        return List.copyOf(steps);
    }

    /// Returns the node ids 1 to `count`.
    static List<Integer> ids(int count) {
        return IntStream.rangeClosed(1, count).boxed().toList();
    }

    /// Repetitions are weights.
    private static List<Kind> interactingWith(Kind previous) {
        return switch (previous) {
            case CRASH, CUT_POWER ->
                    List.of(CORRUPT_FILE, CORRUPT_FILE, DELETE_FILE, CLONE, FOLLOW_ADVICE);
            case LAG -> List.of(WIPE, CRASH, CUT_POWER, RECOVER_QUORUM);
            case WIPE -> List.of(FOLLOW_ADVICE, RECOVER_QUORUM, RESTORE_OLDER_COPY, LAG);
            case RESTORE_OLDER_COPY, CLONE -> List.of(FOLLOW_ADVICE, RUN_BACKUP, CUT_POWER, WIPE);
            case DELETE_FILE, CORRUPT_FILE ->
                    List.of(DELETE_FILE, CORRUPT_FILE, CUT_POWER, FOLLOW_ADVICE, FOLLOW_ADVICE);
            case EXPIRE_TOMBSTONES -> List.of(RESTORE_OLDER_COPY);
            case RECOVER_QUORUM -> List.of(FOLLOW_ADVICE, FOLLOW_ADVICE, RESTORE_OLDER_COPY);
            case FORM_AGAIN -> List.of(RUN_BACKUP, RESTORE_OLDER_COPY);
            case RUN_BACKUP -> List.of(FORM_AGAIN, RESTORE_OLDER_COPY, WIPE);
            case FOLLOW_ADVICE -> List.of(CUT_POWER, CRASH, LAG, RESTORE_OLDER_COPY);
        };
    }

    private static List<Integer> nodes(
            SimulationEngine engine,
            Kind kind,
            List<Integer> all,
            List<Integer> voters,
            List<Integer> previous) {
        var one = List.of(all.get(engine.nextInt(all.size())));
        var any = all.stream().filter(_ -> engine.chance(500)).toList();
        var others = all.stream().filter(id -> !previous.contains(id)).toList();
        List<List<Integer>> choices =
                switch (kind) {
                    case EXPIRE_TOMBSTONES, FORM_AGAIN, RUN_BACKUP, FOLLOW_ADVICE -> List.of(all);
                    case RECOVER_QUORUM -> voters.stream().map(id -> List.of(id)).toList();
                    case CRASH, CUT_POWER -> List.of(all, all, all, any, previous, others);
                    case LAG -> List.of(one, one, one, any);
                    case WIPE, RESTORE_OLDER_COPY, CLONE, DELETE_FILE, CORRUPT_FILE ->
                            List.of(one, one, one, any, previous, others, voters);
                };
        var chosen = choices.get(engine.nextInt(choices.size()));
        return chosen.isEmpty() ? one : chosen;
    }
}
