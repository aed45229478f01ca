// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.replica.core.ReplicaProgress;
import dev.weir.replica.core.ReplicaReport;

import java.util.List;
import java.util.Optional;

/// Why one replica is not in sync, or, where nobody leads, why it does not.
final class ReplicaFindings {

    private ReplicaFindings() {}

    /// @return empty for a replica that does what it should
    static Optional<Finding> of(PartitionFacts facts, int node) {
        if (facts.hasLeader() && facts.state().isr().contains(node)) {
            return Optional.empty();
        }
        var unavailable = nodeUnavailable(facts, node);
        if (unavailable.isPresent()) {
            return unavailable;
        }
        if (!facts.hasLeader()) {
            return Optional.of(notLeading(facts, node));
        }
        return switch (facts.leader()) {
            case LeaderReport.Unavailable _ -> Optional.of(progressUnknown(node));
            case LeaderReport.Available available ->
                    available.report().replicas().stream()
                            .filter(replica -> replica.nodeId() == node)
                            .findFirst()
                            .map(replica -> lagging(facts, available.report(), replica));
        };
    }

    // ---- what the metadata say of its node

    private static Optional<Finding> nodeUnavailable(PartitionFacts facts, int node) {
        var broker = facts.image().brokers().broker(node).orElse(null);
        if (broker == null) {
            return Optional.of(
                    nodeFinding(
                                    FindingCode.REPLICA_UNREGISTERED,
                                    node,
                                    "is not known to the cluster: it was removed, or never ran")
                            .withAdvice("start a node with this id"));
        }
        if (broker.failedDirectories().contains(facts.state().directoryOf(node))) {
            return Optional.of(
                    nodeFinding(
                                    FindingCode.REPLICA_DIRECTORY_FAILED,
                                    node,
                                    "does not use the directory of its copy: it had an I/O error,"
                                            + " or is not there")
                            .withAdvice(
                                    "mend, mount or replace the disk that the log of node "
                                            + node
                                            + " names, remove the file 'failed' in the directory if"
                                            + " there is one, start the node again"));
        }
        if (broker.isShuttingDown()) {
            return Optional.of(
                    nodeFinding(
                                    FindingCode.REPLICA_STOPPED,
                                    node,
                                    broker.isFenced() ? "was stopped in order" : "is stopping")
                            .withAdvice("start it when its work is done"));
        }
        if (broker.isFenced()) {
            return Optional.of(
                    nodeFinding(
                                    FindingCode.REPLICA_FENCED,
                                    node,
                                    "is not heard by the controller: it is down, hangs, is cut off,"
                                            + " or is just starting")
                            .withAdvice("start it, or look at its log and network"));
        }
        return Optional.empty();
    }

    // ---- a live node of a partition without a leader

    private static Finding notLeading(PartitionFacts facts, int node) {
        var state = facts.state();
        if (state.isr().contains(node) || state.elr().contains(node)) {
            return nodeFinding(
                            FindingCode.REPLICA_UNUSABLE,
                            node,
                            "runs and may lead: it is being elected this moment, or cannot use its"
                                    + " copy")
                    .withAdvice(
                            "ask again; if it stays so, the log of node "
                                    + node
                                    + " says why. A log with missing or corrupt files is refilled"
                                    + " as soon as another replica leads. If all replicas have lost"
                                    + " files, this shows what can be recovered")
                    .withCommand(
                            "weir topic salvage "
                                    + facts.topic().name()
                                    + " --partition "
                                    + facts.partition());
        }
        return state.recovering().contains(node)
                ? nodeFinding(
                        FindingCode.REPLICA_RECOVERING,
                        node,
                        "runs; the controller waits for the others, or to hear where its log ends")
                : nodeFinding(
                        FindingCode.REPLICA_INCOMPLETE,
                        node,
                        "runs, but must not lead: it may lack records that were acknowledged");
    }

    // ---- a live node of a partition with a leader

    private static Finding progressUnknown(int node) {
        return nodeFinding(
                FindingCode.REPLICA_CATCHING_UP,
                node,
                "runs and is not in sync; only the leader knows how far behind it is");
    }

    private static Finding lagging(
            PartitionFacts facts, ReplicaReport report, ReplicaProgress replica) {
        int node = replica.nodeId();
        if (replica.leaderMissingOffset().isPresent()) {
            return ahead(facts, node, replica.leaderMissingOffset().getAsLong());
        }
        if (!replica.hasSession()) {
            return nodeFinding(
                            FindingCode.REPLICA_WITHOUT_SESSION,
                            node,
                            "runs, but does not follow node "
                                    + facts.state().leader().orElseThrow()
                                    + ": it does not reach it at "
                                    + facts.leaderAddress()
                                    + ", or cannot use its copy")
                    .withAdvice(
                            "check that other nodes can connect to this address of the leader;"
                                    + " otherwise see the log of node "
                                    + node)
                    .withMeasure(Measure.DURATION_MS, replica.lagMs());
        }
        var end = replica.end(report.durability());
        if (end.isEmpty()) {
            return nodeFinding(
                            FindingCode.REPLICA_CATCHING_UP,
                            node,
                            "has begun to follow, and has yet to say how far it is")
                    .withAdvice(
                            "ask again; if it stays so, the log of node "
                                    + node
                                    + " says why: its disk may be full");
        }
        if (end.getAsLong() >= report.highWatermark()) {
            return nodeFinding(
                    FindingCode.REPLICA_JOINING,
                    node,
                    "has everything that is committed, and is in sync as soon as the controller"
                            + " confirms it");
        }
        long missing = report.logEndOffset() - end.getAsLong();
        return nodeFinding(
                        FindingCode.REPLICA_CATCHING_UP,
                        node,
                        "catches up: it lacks "
                                + FindingText.records(missing)
                                + ", those from offset "
                                + end.getAsLong()
                                + " on, and is "
                                + FindingText.duration(replica.lagMs())
                                + " behind")
                .withMeasure(Measure.RECORDS, missing)
                .withMeasure(Measure.OFFSET, end.getAsLong())
                .withMeasure(Measure.DURATION_MS, replica.lagMs());
    }

    private static Finding ahead(PartitionFacts facts, int node, long offset) {
        int leader = facts.state().leader().orElseThrow();
        var finding =
                nodeFinding(
                                FindingCode.REPLICA_AHEAD,
                                node,
                                "has committed records from offset "
                                        + offset
                                        + " on that node "
                                        + leader
                                        + ", which leads, lacks: it keeps them, and does not"
                                        + " follow")
                        .withMeasure(Measure.OFFSET, offset);
        if (facts.state().elr().contains(node)) {
            return finding.withAdvice("it leads as soon as the controller has heard of it");
        }
        return finding.withAdvice(
                        "to keep them, stop "
                                + FindingText.nodes(facts.state().isr())
                                + ", run this command, and start them again: what was written since"
                                + " is lost; to lose them, run it while they lead")
                .withCommand(
                        "weir cluster elect-leaders --topic "
                                + facts.topic().name()
                                + " --partition "
                                + facts.partition()
                                + " --unclean");
    }

    private static Finding nodeFinding(FindingCode code, int node, String description) {
        return Finding.of(code, List.of(node), "node " + node + " " + description);
    }
}
