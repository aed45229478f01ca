// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.common.text.DisplayText;

import java.util.ArrayList;
import java.util.List;

/// Diagnoses why a partition has no leader, and which replicas must return before one can be
/// elected.
public final class LeaderlessFindings {

    private LeaderlessFindings() {}

    /// Explains a partition that has no leader.
    public static Finding of(PartitionFacts facts) {
        var state = facts.state();
        var complete = new ArrayList<>(state.isr());
        complete.addAll(state.elr());
        var uncleanCommand =
                "weir cluster elect-leaders "
                        + DisplayText.option("--topic", facts.topic().name())
                        + " --partition "
                        + facts.partition()
                        + " --unclean";
        var salvage =
                "'"
                        + DisplayText.command(
                                "weir topic salvage",
                                facts.topic().name(),
                                "--partition " + facts.partition())
                        + "'";
        var salvageAdvice =
                "if files are missing or corrupt, "
                        + salvage
                        + " shows which records are intact and can recover them";
        // Only the controller has information about lost files on other replicas, in which case it
        // rejects the election.
        var salvageHint =
                "; if a replica has missing or corrupt files, use " + salvage + " instead";
        var down = complete.stream().filter(node -> !isRunning(facts, node)).toList();
        var torn = state.tornTails().stream().filter(node -> isRunning(facts, node)).toList();
        if (!torn.isEmpty() && !down.isEmpty()) {
            return tornTail(torn, down, uncleanCommand);
        }
        if (!complete.isEmpty() && down.isEmpty()) {
            return Finding.of(
                            HealthCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "the partition has no leader, so it cannot be written or read: every"
                                    + " replica that had all acknowledged records ("
                                    + DisplayText.nodes(sorted(complete))
                                    + ") is running, but its log is not open")
                    .withAdvice("check the node's log for the cause; " + salvageAdvice);
        }
        if (!complete.isEmpty()) {
            return Finding.of(
                            HealthCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "the partition has no leader, so it cannot be written or read: only "
                                    + DisplayText.anyOf(complete)
                                    + " has all acknowledged records and is eligible to lead")
                    .withAdvice(
                            "bring "
                                    + DisplayText.anyOf(down)
                                    + " back"
                                    + (down.size() == 1 ? "" : " (one is enough)")
                                    + (down.size() == complete.size()
                                            ? lastResortAdvice(uncleanCommand) + salvageHint
                                            : "; if that is impossible, check the log of a running"
                                                    + " replica for the cause; "
                                                    + salvageAdvice));
        }
        if (!state.recovering().isEmpty()) {
            return Finding.of(
                            HealthCode.NO_LEADER_ALL_NEEDED,
                            sorted(state.recovering()),
                            "the partition has no leader, so it cannot be written or read: "
                                    + DisplayText.nodes(state.recovering())
                                    + " may lack acknowledged records, and the replica with the"
                                    + " longest remaining log will be elected")
                    .withAdvice(
                            state.recovering().stream().allMatch(node -> isRunning(facts, node))
                                    ? "all of these nodes are running, so check again shortly; if"
                                            + " there is still no leader, check their logs for the"
                                            + " cause; "
                                            + salvageAdvice
                                    : "bring "
                                            + DisplayText.nodes(state.recovering())
                                            + " back"
                                            + (state.recovering().size() == 1
                                                    ? ""
                                                    : " (all are needed)")
                                            + lastResortAdvice(uncleanCommand)
                                            + salvageHint);
        }
        return Finding.of(
                        HealthCode.NO_LEADER_NONE_COMPLETE,
                        List.of(),
                        "the partition has no leader, so it cannot be written or read: no replica"
                                + " is known to have all acknowledged records")
                .withAdvice(
                        "an unclean election makes the live replica with the longest log the"
                                + " leader, and loses the records that it lacks"
                                + salvageHint)
                .withCommand(uncleanCommand);
    }

    private static Finding tornTail(List<Integer> torn, List<Integer> down, String uncleanCommand) {
        return Finding.of(
                        HealthCode.NO_LEADER_ONE_NEEDED,
                        sorted(down),
                        "the partition has no leader, so it cannot be written or read: a crash left"
                                + " invalid data at the end of the log on "
                                + DisplayText.nodes(torn)
                                + ", and only another replica can show whether that was an"
                                + " acknowledged record")
                .withAdvice(
                        "bring "
                                + DisplayText.anyOf(down)
                                + " back"
                                + lastResortAdvice(uncleanCommand));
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

    /// Embeds the command in the advice, instead of offering it as the finding's command, so that
    /// operators do not run it without reading the warning.
    private static String lastResortAdvice(String uncleanCommand) {
        return "; only if that is permanently impossible, run '"
                + uncleanCommand
                + "', which can lose acknowledged records";
    }

    private static List<Integer> sorted(List<Integer> nodes) {
        return nodes.stream().sorted().toList();
    }
}
