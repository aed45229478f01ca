// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Injected bugs in the checks that metadata quorum voters make on each other (ADR 0024), which
/// [VoterSimulation] must detect.
final class VoterMutations {

    private static final String CORE =
            "metadata-quorum/src/main/java/dev/weir/metadata/quorum/peer/core/";

    static final List<Mutation> QUICK =
            List.of(
                    inAdmission(
                            "a recorded start that is missing from the voter's disk is ignored",
                            "LOST VOTE FALSE STUCK",
                            "isStale = true;",
                            ""),
                    inAdmission(
                            "a voter votes before its start is persisted by the others",
                            "CLONE LOST",
                            "if (ownStart.equals(start)) {",
                            "if (confirmed.add(peer) && ownStart.equals(start)) {"),
                    inAdmission(
                                    "a later start is overwritten before the stale voter has seen"
                                            + " it",
                                    "LOST VOTE FALSE STUCK",
                                    "recorded == null || status.starts().contains(recorded)",
                                    "true")
                            .withLikelySeed(201),
                    inAdmission(
                            "a restart forgets that the disk is stale",
                            "LOST VOTE FALSE STUCK",
                            "this.isStale = state.isStale();",
                            ""),
                    inAdmission(
                                    "one response is enough for a stale voter",
                                    "LOST VOTE FALSE STUCK",
                                    "current > voters - majority",
                                    "current > 0")
                            .withLikelySeed(20),
                    inAdmission(
                            "a stale voter supports a log that is older than the best one",
                            "LOST VOTE FALSE STUCK",
                            "floor -> request.last().isAtLeast(floor.last())",
                            "floor -> true"),
                    inAdmission(
                            "a stale voter follows the leader of an earlier term",
                            "LOST VOTE FALSE STUCK",
                            "floor -> term >= floor.term()",
                            "floor -> true"),
                    inAdmission("a stale voter never recovers", "STUCK", "isStale = false;", ""),
                    inAdmission(
                            "a diverged voter follows the leader",
                            "MIXED",
                            "return !isDiverged(leader) && floor()",
                            "return floor()"));

    /// Mutations that need dozens of seeds. They run only with `-Dsim.mutations=all`.
    static final List<Mutation> RARE =
            List.of(
                    inAdmission(
                            "a stale voter recovers before it has caught up",
                            "LOST VOTE FALSE STUCK",
                            "floor -> raft.last().isAtLeast(floor.last())",
                            "floor -> true"),
                    inAdmission(
                            "a stale voter votes again in a term that it has forgotten",
                            "LOST VOTE FALSE STUCK",
                            "request.isPreVote() || request.term() > floor.term()",
                            "true"),
                    inComparison(
                            "entries of the same term are taken to be equal",
                            "MIXED SILENT",
                            "!sample.own().equals(sample.other())",
                            "!isTermReused(sample)"),
                    inComparison(
                            "a leader may lack a committed entry",
                            "MIXED",
                            "(other.isLeader() && other.term() >= ownTerm)",
                            "false"),
                    inComparison(
                            "a deposed leader must have every committed entry",
                            "FALSE",
                            "other.term() >= ownTerm",
                            "true"));

    private VoterMutations() {}

    private static Mutation inAdmission(
            String name, String invariants, String original, String replacement) {
        return new Mutation(name, invariants, CORE + "VoterAdmission.java", original, replacement);
    }

    private static Mutation inComparison(
            String name, String invariants, String original, String replacement) {
        return new Mutation(
                name, invariants, CORE + "LogDivergenceChecker.java", original, replacement);
    }
}
