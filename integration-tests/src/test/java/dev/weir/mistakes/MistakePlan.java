// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static dev.weir.mistakes.Mistake.Kind.CLONE;
import static dev.weir.mistakes.Mistake.Kind.CORRUPT_FILE;
import static dev.weir.mistakes.Mistake.Kind.CRASH;
import static dev.weir.mistakes.Mistake.Kind.CUT_POWER;
import static dev.weir.mistakes.Mistake.Kind.DELETE_FILE;
import static dev.weir.mistakes.Mistake.Kind.EXPIRE_TOMBSTONES;
import static dev.weir.mistakes.Mistake.Kind.FOLLOW_ADVICE;
import static dev.weir.mistakes.Mistake.Kind.FORM_AGAIN;
import static dev.weir.mistakes.Mistake.Kind.LAG;
import static dev.weir.mistakes.Mistake.Kind.RECOVER_QUORUM;
import static dev.weir.mistakes.Mistake.Kind.RESTORE_OLDER_COPY;
import static dev.weir.mistakes.Mistake.Kind.RUN_BACKUP;
import static dev.weir.mistakes.Mistake.Kind.WIPE;

import dev.weir.mistakes.Mistake.Kind;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// The scenario for one run of [OperatorMistakesTest]: a cluster layout and a sequence of operator
/// mistakes, both generated from a random seed.
///
/// Any mistake can follow any other, but the generator prefers mistakes that interact with the
/// previous mistake. A change to the generator changes the plan for every seed, including the seeds
/// that are hard-coded in the test.
///
/// @param voterCount the number of metadata voters. Nodes 1 to `voterCount` are the voters, and the
///   other nodes are observers.
record MistakePlan(
        long seed,
        int nodeCount,
        int voterCount,
        int replicationFactor,
        boolean hasTransactions,
        List<Mistake> steps) {

    private static final int MAX_STEPS = 6;

    /// Lower seeds have found faults without tiered storage, and must keep their plans.
    private static final long FIRST_TIERED_SEED = 2_001;

    static MistakePlan of(long seed) {
        var random = new SplittableRandom(seed);
        int nodeCount = pick(random, List.of(1, 2, 3, 3, 3, 3, 3, 3, 4, 5));
        int voterCount = Math.min(nodeCount, pick(random, List.of(1, 1, 2, 3, 3, 3, 3)));
        int replicationFactor = Math.min(nodeCount, pick(random, List.of(1, 2, 3, 3, 3, 3, 3, 3)));
        var plan =
                new MistakePlan(
                        seed,
                        nodeCount,
                        voterCount,
                        replicationFactor,
                        random.nextInt(3) == 0,
                        List.of());
        int stepCount = Math.min(MAX_STEPS, random.nextInt(3, MAX_STEPS + 2));
        var steps = new ArrayList<Mistake>();
        while (steps.size() < stepCount) {
            steps.add(plan.nextStep(steps, random));
        }
        return new MistakePlan(
                seed,
                nodeCount,
                voterCount,
                replicationFactor,
                plan.hasTransactions,
                List.copyOf(steps));
    }

    /// Returns whether the topics that are not compacted use tiered storage.
    boolean isTiered() {
        return seed >= FIRST_TIERED_SEED && seed % 2 == 1;
    }

    List<Integer> nodeIds() {
        return IntStream.rangeClosed(1, nodeCount).boxed().toList();
    }

    List<Integer> voterIds() {
        return nodeIds().subList(0, voterCount);
    }

    private Mistake nextStep(List<Mistake> earlier, SplittableRandom random) {
        Kind kind;
        if (random.nextInt(6) == 0) {
            kind = pick(random, List.of(Kind.values()));
        } else if (earlier.isEmpty()) {
            kind =
                    pick(
                            random,
                            List.of(
                                    CRASH,
                                    CUT_POWER,
                                    CUT_POWER,
                                    LAG,
                                    LAG,
                                    RESTORE_OLDER_COPY,
                                    EXPIRE_TOMBSTONES,
                                    RUN_BACKUP));
        } else {
            kind = pick(random, interactingWith(earlier.getLast()));
        }
        var previous = earlier.isEmpty() ? List.<Integer>of() : earlier.getLast().nodes();
        var nodes =
                switch (kind) {
                    case EXPIRE_TOMBSTONES, FORM_AGAIN, RUN_BACKUP, FOLLOW_ADVICE ->
                            List.<Integer>of();
                    case RECOVER_QUORUM -> List.of(survivor(earlier, random));
                    case LAG -> random.nextInt(4) != 0 ? oneNode(random) : anySet(previous, random);
                    case CLONE, DELETE_FILE, CORRUPT_FILE ->
                            random.nextBoolean() ? oneNode(random) : anySet(previous, random);
                    case RESTORE_OLDER_COPY ->
                            pick(
                                    random,
                                    List.of(oneNode(random), voterIds(), anySet(previous, random)));
                    case CRASH, CUT_POWER ->
                            random.nextBoolean() ? nodeIds() : anySet(previous, random);
                    case WIPE ->
                            random.nextBoolean()
                                            && !others(previous).isEmpty()
                                            && !previous.isEmpty()
                                    ? others(previous)
                                    : anySet(previous, random);
                };
        boolean startsNodes =
                switch (kind) {
                    case CRASH, CUT_POWER -> random.nextInt(3) == 0;
                    case WIPE, DELETE_FILE, CORRUPT_FILE -> random.nextInt(3) != 0;
                    case LAG,
                            RESTORE_OLDER_COPY,
                            CLONE,
                            EXPIRE_TOMBSTONES,
                            RECOVER_QUORUM,
                            FORM_AGAIN,
                            RUN_BACKUP,
                            FOLLOW_ADVICE ->
                            random.nextInt(8) != 0;
                };
        return new Mistake(kind, nodes, startsNodes, random.nextLong());
    }

    /// Returns the steps that depend on the state that a step leaves. Repetitions are weights.
    private List<Kind> interactingWith(Mistake previous) {
        return switch (previous.kind()) {
            case CRASH, CUT_POWER ->
                    List.of(CORRUPT_FILE, CORRUPT_FILE, DELETE_FILE, DELETE_FILE, CLONE);
            case LAG -> List.of(WIPE, WIPE, CUT_POWER, RECOVER_QUORUM, RECOVER_QUORUM);
            case WIPE ->
                    2 * previous.nodes().stream().filter(voterIds()::contains).count() >= voterCount
                            ? List.of(
                                    previous.nodes().containsAll(voterIds())
                                            ? RESTORE_OLDER_COPY
                                            : RECOVER_QUORUM)
                            : List.of(
                                    FOLLOW_ADVICE,
                                    FOLLOW_ADVICE,
                                    RESTORE_OLDER_COPY,
                                    EXPIRE_TOMBSTONES);
            case RESTORE_OLDER_COPY, CLONE -> List.of(FOLLOW_ADVICE, RUN_BACKUP, CUT_POWER, WIPE);
            case DELETE_FILE, CORRUPT_FILE ->
                    List.of(DELETE_FILE, CORRUPT_FILE, CUT_POWER, FOLLOW_ADVICE);
            case EXPIRE_TOMBSTONES -> List.of(RESTORE_OLDER_COPY);
            case RECOVER_QUORUM -> List.of(FOLLOW_ADVICE);
            case FORM_AGAIN -> List.of(RUN_BACKUP, RUN_BACKUP, RESTORE_OLDER_COPY);
            case RUN_BACKUP ->
                    List.of(FORM_AGAIN, FORM_AGAIN, RESTORE_OLDER_COPY, WIPE, RUN_BACKUP);
            case FOLLOW_ADVICE -> List.of(RUN_BACKUP, CRASH, LAG, RESTORE_OLDER_COPY);
        };
    }

    /// Returns a voter, preferably one that no step has wiped, and among those one that lags.
    private int survivor(List<Mistake> earlier, SplittableRandom random) {
        var intact = new ArrayList<>(voterIds());
        earlier.stream()
                .filter(step -> step.kind() == WIPE)
                .forEach(step -> intact.removeAll(step.nodes()));
        var lagging =
                earlier.stream()
                        .filter(step -> step.kind() == LAG)
                        .flatMap(step -> step.nodes().stream())
                        .filter(intact::contains)
                        .toList();
        if (!lagging.isEmpty() && random.nextInt(4) != 0) {
            return pick(random, lagging);
        }
        return pick(random, intact.isEmpty() ? voterIds() : intact);
    }

    /// Returns a set that is not empty, often one that is related to the previous step's.
    private List<Integer> anySet(List<Integer> previous, SplittableRandom random) {
        var any = nodeIds().stream().filter(_ -> random.nextBoolean()).toList();
        var set = pick(random, List.of(any, any, previous, others(previous), voterIds()));
        return set.isEmpty() ? oneNode(random) : set;
    }

    private List<Integer> oneNode(SplittableRandom random) {
        return List.of(pick(random, nodeIds()));
    }

    private List<Integer> others(List<Integer> nodes) {
        return nodeIds().stream().filter(id -> !nodes.contains(id)).toList();
    }

    static <T> T pick(SplittableRandom random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public String toString() {
        return "seed %d: nodes=%d voters=%d replicas=%d transactions=%b tiered=%b steps=%s"
                .formatted(
                        seed,
                        nodeCount,
                        voterCount,
                        replicationFactor,
                        hasTransactions,
                        isTiered(),
                        steps);
    }
}
