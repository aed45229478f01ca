// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.text.DisplayText;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.List;
import java.util.Optional;

/// Diagnoses why one replica is not in the ISR or, if the partition has no leader, why that replica
/// has not been elected.
final class ReplicaFindings {

    private ReplicaFindings() {}

    /// Returns the finding for the replica on `node`, or empty if it is healthy.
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

    // Checks the node's state in the metadata.

    private static Optional<Finding> nodeUnavailable(PartitionFacts facts, int node) {
        var broker = facts.image().brokers().broker(node).orElse(null);
        if (broker == null) {
            return Optional.of(
                    nodeFinding(
                                    HealthCode.REPLICA_UNREGISTERED,
                                    node,
                                    "is not registered in the cluster: it was removed or has never"
                                            + " started")
                            .withAdvice("start a node with this id"));
        }
        if (broker.failedDirectories().contains(facts.state().directoryOf(node))) {
            return Optional.of(
                    nodeFinding(
                                    HealthCode.REPLICA_DIRECTORY_FAILED,
                                    node,
                                    "is not using the data directory of its replica, which had an"
                                            + " I/O error or is missing")
                            .withAdvice(
                                    "repair, mount or replace the disk that is named in the log of"
                                            + " node "
                                            + node
                                            + ", remove the file 'failed' in the directory if it"
                                            + " exists, and restart the node; if the disk is only"
                                            + " full, freeing space is enough"));
        }
        if (broker.isShuttingDown()) {
            return Optional.of(
                    nodeFinding(
                                    HealthCode.REPLICA_STOPPED,
                                    node,
                                    broker.isFenced()
                                            ? "was shut down cleanly"
                                            : "is shutting down")
                            .withAdvice("start it again when its maintenance is finished"));
        }
        if (broker.isFenced()) {
            return Optional.of(
                    nodeFinding(
                                    HealthCode.REPLICA_FENCED,
                                    node,
                                    "is fenced because the controller is not receiving its"
                                            + " heartbeats: it is down, hung, disconnected or still"
                                            + " starting")
                            .withAdvice("start it, or check its log and network"));
        }
        return Optional.empty();
    }

    // Explains a live replica of a partition that has no leader.

    private static Finding notLeading(PartitionFacts facts, int node) {
        var state = facts.state();
        if (state.isr().contains(node) || state.elr().contains(node)) {
            return nodeFinding(
                            HealthCode.REPLICA_UNUSABLE,
                            node,
                            "is running and eligible to lead: it is about to be elected, or cannot"
                                    + " open its replica")
                    .withAdvice(
                            "check again shortly; if this persists, see the log of node "
                                    + node
                                    + ". A replica with missing or corrupt files is restored as"
                                    + " soon as another replica becomes the leader. If all replicas"
                                    + " have lost files, 'weir topic salvage' shows what can be"
                                    + " recovered")
                    .withCommand(
                            DisplayText.command(
                                    "weir topic salvage",
                                    facts.topic().name(),
                                    "--partition " + facts.partition()));
        }
        return state.recovering().contains(node)
                ? nodeFinding(
                        HealthCode.REPLICA_RECOVERING,
                        node,
                        "is running; the controller is waiting for its log end offset or for the"
                                + " other replicas")
                : nodeFinding(
                        HealthCode.REPLICA_INCOMPLETE,
                        node,
                        "is running but is not eligible to lead, because it may lack acknowledged"
                                + " records");
    }

    // Explains a live, out-of-sync replica whose leader did not respond.

    private static Finding progressUnknown(int node) {
        return nodeFinding(
                HealthCode.REPLICA_CATCHING_UP,
                node,
                "is running but is not in sync; its lag is unknown because the leader did not"
                        + " respond");
    }

    private static Finding lagging(
            PartitionFacts facts, ReplicaDiagnostics report, ReplicaProgress replica) {
        int node = replica.nodeId();
        if (replica.leaderMissingOffset().isPresent()) {
            long offset = replica.leaderMissingOffset().getAsLong();
            return replica.mayTruncateCommitted()
                    ? quarantining(node, offset)
                    : ahead(facts, node, offset);
        }
        if (facts.isLeaderCorrupt()) {
            // The leader ends the session at the corrupt batch, which looks like a network fault.
            return nodeFinding(
                    HealthCode.REPLICA_CATCHING_UP,
                    node,
                    "is not in sync, and cannot copy the leader's corrupt records");
        }
        if (!replica.hasSession()) {
            return nodeFinding(
                            HealthCode.REPLICA_WITHOUT_SESSION,
                            node,
                            "is running but is not replicating from node "
                                    + facts.state().leader().orElseThrow()
                                    + ": it cannot reach that node at "
                                    + facts.leaderAddress()
                                    + ", or cannot open its replica")
                    .withAdvice(
                            "check that other nodes can connect to this address of the leader;"
                                    + " otherwise see the log of node "
                                    + node)
                    .withMeasure(Measure.DURATION_MS, replica.lagMs());
        }
        var end = replica.end(report.durability());
        if (end.isEmpty()) {
            return nodeFinding(
                            HealthCode.REPLICA_CATCHING_UP,
                            node,
                            "has started replicating but has not reported its log end offset yet")
                    .withAdvice(
                            "check again shortly; if this persists, see the log of node "
                                    + node
                                    + ", whose disk may be full");
        }
        if (end.getAsLong() >= report.highWatermark()) {
            return nodeFinding(
                    HealthCode.REPLICA_JOINING,
                    node,
                    "has all committed records and will rejoin the ISR as soon as the controller"
                            + " confirms it");
        }
        long missing = report.logEndOffset() - end.getAsLong();
        return nodeFinding(
                        HealthCode.REPLICA_CATCHING_UP,
                        node,
                        "is catching up: it lacks "
                                + DisplayText.records(missing)
                                + ", starting at offset "
                                + end.getAsLong()
                                + ", and is "
                                + DisplayText.duration(replica.lagMs())
                                + " behind")
                .withMeasure(Measure.RECORDS, missing)
                .withMeasure(Measure.OFFSET, end.getAsLong())
                .withMeasure(Measure.DURATION_MS, replica.lagMs());
    }

    private static Finding quarantining(int node, long offset) {
        return nodeFinding(
                        HealthCode.REPLICA_CATCHING_UP,
                        node,
                        "must move its records from offset "
                                + offset
                                + " onwards to the quarantine before it can replicate, because an"
                                + " unclean election gave them up")
                .withAdvice(
                        "if this persists, the disk of node "
                                + node
                                + " is probably full: check its log for 'Failed to truncate', and"
                                + " free some space; another election does not help")
                .withMeasure(Measure.OFFSET, offset);
    }

    private static Finding ahead(PartitionFacts facts, int node, long offset) {
        int leader = facts.state().leader().orElseThrow();
        var finding =
                nodeFinding(
                                HealthCode.REPLICA_AHEAD,
                                node,
                                "has committed records from offset "
                                        + offset
                                        + " onwards that the leader, node "
                                        + leader
                                        + ", lacks; it keeps them and has stopped replicating")
                        .withMeasure(Measure.OFFSET, offset);
        if (facts.state().elr().contains(node)) {
            return finding.withAdvice(
                    "wait; it becomes the leader as soon as the controller is notified");
        }
        return finding.withAdvice(
                        "to keep these records and lose those written since, stop "
                                + DisplayText.nodes(facts.state().isr())
                                + ", run an unclean election, and restart the stopped nodes; to"
                                + " quarantine these records, run the election while the current"
                                + " leader is up")
                .withCommand(
                        "weir cluster elect-leaders "
                                + DisplayText.option("--topic", facts.topic().name())
                                + " --partition "
                                + facts.partition()
                                + " --unclean");
    }

    private static Finding nodeFinding(HealthCode code, int node, String description) {
        return Finding.of(code, List.of(node), "node " + node + " " + description);
    }
}
