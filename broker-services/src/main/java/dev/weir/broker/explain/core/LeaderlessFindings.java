// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import java.util.ArrayList;
import java.util.List;

/// Why nobody leads a partition, and who is waited for.
public final class LeaderlessFindings {

    private LeaderlessFindings() {}

    /// Explains a partition that has no leader.
    public static Finding of(PartitionFacts facts) {
        var state = facts.state();
        var complete = new ArrayList<>(state.isr());
        complete.addAll(state.elr());
        var uncleanCommand =
                "weir cluster elect-leaders --topic "
                        + facts.topic().name()
                        + " --partition "
                        + facts.partition()
                        + " --unclean";
        var salvage =
                "'weir topic salvage "
                        + facts.topic().name()
                        + " --partition "
                        + facts.partition()
                        + "'";
        var salvageAdvice =
                "if files are missing or corrupt, "
                        + salvage
                        + " shows what is intact and can serve it";
        // Only the controller knows of lost files on other replicas. It then refuses the election.
        var salvageHint =
                "; if a replica has missing or corrupt files, use " + salvage + " instead";
        if (!complete.isEmpty() && complete.stream().allMatch(node -> isRunning(facts, node))) {
            return Finding.of(
                            FindingCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "there is no leader, so nothing is written or read: every replica that"
                                    + " had all acknowledged records ("
                                    + FindingText.nodes(sorted(complete))
                                    + ") is running, but its log is not open")
                    .withAdvice("the node's log names the cause; " + salvageAdvice);
        }
        if (!complete.isEmpty()) {
            var down = complete.stream().filter(node -> !isRunning(facts, node)).toList();
            return Finding.of(
                            FindingCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "nobody leads, so nothing is written or read: only "
                                    + FindingText.anyOf(complete)
                                    + " has everything that was acknowledged, and may lead")
                    .withAdvice(
                            "bring "
                                    + FindingText.anyOf(down)
                                    + " back"
                                    + (down.size() == 1 ? "" : ", one is enough")
                                    + (down.size() == complete.size()
                                            ? lastResortAdvice(uncleanCommand) + salvageHint
                                            : "; if that is impossible, the log of a running node"
                                                    + " names the cause, and "
                                                    + salvageAdvice));
        }
        if (!state.recovering().isEmpty()) {
            return Finding.of(
                            FindingCode.NO_LEADER_ALL_NEEDED,
                            sorted(state.recovering()),
                            "nobody leads, so nothing is written or read: a crash took from "
                                    + FindingText.nodes(state.recovering())
                                    + " what was only in memory, and the longest log that is left"
                                    + " is to lead")
                    .withAdvice(
                            state.recovering().stream().allMatch(node -> isRunning(facts, node))
                                    ? "all of them are running, so ask again; if there is still no"
                                            + " leader, their logs name the cause, and "
                                            + salvageAdvice
                                    : "bring "
                                            + FindingText.nodes(state.recovering())
                                            + " back"
                                            + (state.recovering().size() == 1
                                                    ? ""
                                                    : ", all are needed")
                                            + lastResortAdvice(uncleanCommand)
                                            + salvageHint);
        }
        return Finding.of(
                        FindingCode.NO_LEADER_NONE_COMPLETE,
                        List.of(),
                        "nobody leads, so nothing is written or read: no replica is known to have"
                                + " everything that was acknowledged")
                .withAdvice(
                        "this lets any live replica lead, and loses what it does not have"
                                + salvageHint)
                .withCommand(uncleanCommand);
    }

    private static boolean isRunning(PartitionFacts facts, int node) {
        return facts.image()
                .brokers()
                .broker(node)
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .filter(
                        broker ->
                                !broker.failedDirectories()
                                        .contains(facts.state().directoryOf(node)))
                .isPresent();
    }

    /// Not a command of its own: nobody should run it because it stands there.
    private static String lastResortAdvice(String uncleanCommand) {
        return "; only if that is impossible for good: " + uncleanCommand + ", which loses records";
    }

    private static List<Integer> sorted(List<Integer> nodes) {
        return nodes.stream().sorted().toList();
    }
}
