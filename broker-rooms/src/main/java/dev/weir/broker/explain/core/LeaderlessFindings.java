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
        var unclean =
                "weir cluster elect-leaders --topic "
                        + facts.topic().name()
                        + " --partition "
                        + facts.partition()
                        + " --unclean";
        if (!complete.isEmpty() && complete.stream().allMatch(node -> isRunning(facts, node))) {
            return Finding.of(
                            FindingCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "there is no leader, so nothing is written or read: every replica that"
                                    + " had all acknowledged records ("
                                    + Words.nodes(sorted(complete))
                                    + ") is running, but its log is not open")
                    .advising(
                            "the node's log names the cause; if files are missing or corrupt, 'weir"
                                    + " topic salvage "
                                    + facts.topic().name()
                                    + " --partition "
                                    + facts.partition()
                                    + "' shows what is intact and can serve it");
        }
        if (!complete.isEmpty()) {
            return Finding.of(
                            FindingCode.NO_LEADER_ONE_NEEDED,
                            sorted(complete),
                            "nobody leads, so nothing is written or read: only "
                                    + Words.anyOf(complete)
                                    + " has everything that was acknowledged, and may lead")
                    .advising(
                            "bring "
                                    + Words.anyOf(complete)
                                    + " back"
                                    + (complete.size() == 1 ? "" : ", one is enough")
                                    + onlyIfLost(unclean));
        }
        if (!state.recovering().isEmpty()) {
            return Finding.of(
                            FindingCode.NO_LEADER_ALL_NEEDED,
                            sorted(state.recovering()),
                            "nobody leads, so nothing is written or read: a crash took from "
                                    + Words.nodes(state.recovering())
                                    + " what was only in memory, and the longest log that is left"
                                    + " is to lead")
                    .advising(
                            "bring "
                                    + Words.nodes(state.recovering())
                                    + " back"
                                    + (state.recovering().size() == 1 ? "" : ", all are needed")
                                    + onlyIfLost(unclean));
        }
        return Finding.of(
                        FindingCode.NO_LEADER_NONE_COMPLETE,
                        List.of(),
                        "nobody leads, so nothing is written or read: no replica is known to have"
                                + " everything that was acknowledged")
                .advising("this lets any live replica lead, and loses what it does not have")
                .commanding(unclean);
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
    private static String onlyIfLost(String unclean) {
        return "; only if that is impossible for good: " + unclean + ", which loses records";
    }

    private static List<Integer> sorted(List<Integer> nodes) {
        return nodes.stream().sorted().toList();
    }
}
