// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import static dev.weir.mistakes.model.Mistake.Kind.CLONE;
import static dev.weir.mistakes.model.Mistake.Kind.CORRUPT_FILE;
import static dev.weir.mistakes.model.Mistake.Kind.CRASH;
import static dev.weir.mistakes.model.Mistake.Kind.CUT_POWER;
import static dev.weir.mistakes.model.Mistake.Kind.DELETE_FILE;
import static dev.weir.mistakes.model.Mistake.Kind.EXPIRE_TOMBSTONES;
import static dev.weir.mistakes.model.Mistake.Kind.FOLLOW_ADVICE;
import static dev.weir.mistakes.model.Mistake.Kind.FORM_AGAIN;
import static dev.weir.mistakes.model.Mistake.Kind.LAG;
import static dev.weir.mistakes.model.Mistake.Kind.RECOVER_QUORUM;
import static dev.weir.mistakes.model.Mistake.Kind.RESTORE_OLDER_COPY;
import static dev.weir.mistakes.model.Mistake.Kind.RUN_BACKUP;
import static dev.weir.mistakes.model.Mistake.Kind.WIPE;

import dev.weir.mistakes.model.Mistake.Kind;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// The size of a cluster, and a sequence of faults and operator mistakes (*steps*) to apply to it.
/// Any step can follow any other, but the generator favors steps that interact with the previous
/// step.
///
/// @param voterCount the number of voters in the metadata quorum. Nodes 1 to `voterCount` vote, and
///   the other nodes do not
public record MistakePlan(
        int nodeCount, int voterCount, int replicationFactor, List<Mistake> steps) {

    private static final int MAX_STEPS = 6;

    public List<Integer> nodeIds() {
        return ids(nodeCount);
    }

    public List<Integer> voterIds() {
        return ids(voterCount);
    }

    /// Generates a plan. Most plans begin with steps that are known to be hard to survive.
    public static MistakePlan generate(MistakeRandom random) {
        return switch (random.nextInt(20)) {
            case 0, 1, 2, 3 -> withOneDamagedNode(random);
            case 4, 5 -> withUncleanElection(random);
            case 6, 7, 8 -> withDamageAfterPowerCut(random);
            case 9, 10 -> withReplacedMetadata(random);
            case 11, 12 -> withCopyFromBeforeCompaction(random);
            default -> withAnySteps(random);
        };
    }

    /// Returns a plan in which a lagging node is elected while the others are down.
    private static MistakePlan withUncleanElection(MistakeRandom random) {
        int nodeCount = random.pick(List.of(4, 5));
        int lagging = 2 + random.nextInt(nodeCount - 1);
        var others = ids(nodeCount).stream().filter(id -> id != 1 && id != lagging).toList();
        var first =
                List.of(
                        new Mistake(LAG, List.of(lagging), true),
                        new Mistake(CRASH, others, false),
                        new Mistake(FOLLOW_ADVICE, ids(nodeCount), random.chance(500)));
        return new MistakePlan(nodeCount, 1, 3, steps(random, nodeCount, 1, first));
    }

    /// Returns a plan that damages a file while only the journal has the last records.
    private static MistakePlan withDamageAfterPowerCut(MistakeRandom random) {
        int nodeCount = random.pick(List.of(1, 3, 3));
        int voterCount = random.pick(List.of(1, nodeCount));
        var damage = random.chance(500) ? CORRUPT_FILE : DELETE_FILE;
        var first =
                List.of(
                        new Mistake(CUT_POWER, ids(nodeCount), false),
                        new Mistake(damage, List.of(1 + random.nextInt(voterCount)), true));
        return new MistakePlan(
                nodeCount, voterCount, nodeCount, steps(random, nodeCount, voterCount, first));
    }

    /// Returns a plan in which all voters are restored or wiped, and the observers are not.
    private static MistakePlan withReplacedMetadata(MistakeRandom random) {
        int voterCount = random.pick(List.of(1, 1, 2, 3, 3));
        int nodeCount = voterCount + random.pick(List.of(1, 1, 2));
        var replacement = random.nextInt(4) == 0 ? WIPE : RESTORE_OLDER_COPY;
        var first =
                List.of(
                        new Mistake(CRASH, ids(nodeCount), true),
                        new Mistake(replacement, ids(voterCount), true),
                        new Mistake(FOLLOW_ADVICE, ids(nodeCount), true));
        int replicationFactor = Math.min(nodeCount, random.pick(List.of(2, 3, 3)));
        return new MistakePlan(
                nodeCount,
                voterCount,
                replicationFactor,
                steps(random, nodeCount, voterCount, first));
    }

    /// Returns a plan that restores a replica which has missed removed tombstones and markers.
    private static MistakePlan withCopyFromBeforeCompaction(MistakeRandom random) {
        var first =
                List.of(
                        new Mistake(EXPIRE_TOMBSTONES, ids(3), true),
                        new Mistake(RESTORE_OLDER_COPY, List.of(1 + random.nextInt(3)), true));
        return new MistakePlan(3, 3, 3, steps(random, 3, 3, first));
    }

    private static MistakePlan withAnySteps(MistakeRandom random) {
        int nodeCount = random.pick(List.of(1, 2, 3, 3, 3, 3, 3, 3, 4, 5));
        int voterCount = Math.min(nodeCount, random.pick(List.of(1, 1, 2, 3, 3, 3, 3)));
        int replicationFactor = Math.min(nodeCount, random.pick(List.of(1, 2, 3, 3, 3, 3, 3, 3)));
        return new MistakePlan(
                nodeCount,
                voterCount,
                replicationFactor,
                steps(random, nodeCount, voterCount, List.of()));
    }

    /// Returns a plan that damages only one of three voters, which needs no operator.
    private static MistakePlan withOneDamagedNode(MistakeRandom random) {
        var damaged = List.of(1 + random.nextInt(3));
        var steps = new ArrayList<Mistake>();
        for (var step : steps(random, 3, 3, List.of())) {
            steps.add(
                    switch (step.kind()) {
                        case WIPE, RESTORE_OLDER_COPY, CLONE, DELETE_FILE, CORRUPT_FILE ->
                                new Mistake(step.kind(), damaged, step.startsNodes());
                        case LAG, RECOVER_QUORUM, FORM_AGAIN, RUN_BACKUP, FOLLOW_ADVICE ->
                                new Mistake(CUT_POWER, ids(3), false);
                        case CRASH, CUT_POWER, EXPIRE_TOMBSTONES -> step;
                    });
        }
        return new MistakePlan(3, 3, 3, List.copyOf(steps));
    }

    /// Returns up to six steps that begin with `first`. In half of the cases there are no others,
    /// because a later step can hide a fault.
    private static List<Mistake> steps(
            MistakeRandom random, int nodeCount, int voterCount, List<Mistake> first) {
        if (!first.isEmpty() && random.chance(500)) {
            return first;
        }
        var steps = new ArrayList<>(first);
        int count = random.pick(List.of(2, 3, 4, 5, MAX_STEPS, MAX_STEPS));
        while (steps.size() < count) {
            var kinds =
                    steps.isEmpty() || random.nextInt(4) == 0
                            ? List.of(Kind.values())
                            : interactingWith(steps.getLast().kind());
            var kind = random.pick(kinds);
            var previous = steps.isEmpty() ? List.<Integer>of() : steps.getLast().nodes();
            var nodes = nodes(random, kind, ids(nodeCount), ids(voterCount), previous);
            boolean isCrash = kind == CRASH || kind == CUT_POWER;
            steps.add(new Mistake(kind, nodes, random.chance(isCrash ? 333 : 750)));
        }
        return List.copyOf(steps);
    }

    /// Returns the node ids 1 to `count`.
    private static List<Integer> ids(int count) {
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
            MistakeRandom random,
            Kind kind,
            List<Integer> all,
            List<Integer> voters,
            List<Integer> previous) {
        var one = List.of(random.pick(all));
        var any = all.stream().filter(_ -> random.chance(500)).toList();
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
        var chosen = random.pick(choices);
        return chosen.isEmpty() ? one : chosen;
    }
}
