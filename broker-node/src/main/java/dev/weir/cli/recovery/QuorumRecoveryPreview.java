// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import dev.weir.cli.output.JsonBuilder;
import dev.weir.metadata.quorum.QuorumRecovery.Plan;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.QuorumVoter;

import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Describes how recent a surviving voter's metadata is, and what `weir recover-quorum` may lose.
final class QuorumRecoveryPreview {
    private static final int MAX_LISTED_PARTITIONS = 20;

    private final int nodeId;
    private final Plan.Recoverable plan;

    /// The partitions whose acknowledged records are all on this node.
    private int local;

    /// The partitions that need another node, which is not known to be lost.
    private int onOtherNodes;

    /// The partitions whose acknowledged records are complete only on unreachable voters.
    private final List<String> atRisk = new ArrayList<>();

    /// The partitions whose reassignment the lost voters may have completed.
    private final List<String> reassigning = new ArrayList<>();

    QuorumRecoveryPreview(int nodeId, Plan.Recoverable plan) {
        this.nodeId = nodeId;
        this.plan = plan;
        var topics = plan.image().topics();
        for (var name : topics.idByName().keySet()) {
            var partitions = topics.topic(name).orElseThrow().partitions();
            for (int index = 0; index < partitions.size(); index++) {
                count(name + "-" + index, partitions.get(index));
            }
        }
    }

    private void count(String name, PartitionState state) {
        if (state.isReassigning()) {
            reassigning.add(name);
        }
        var complete = Stream.concat(state.isr().stream(), state.elr().stream()).toList();
        if (complete.contains(nodeId)) {
            local++;
        } else if (ids(plan.unreachable()).containsAll(complete)) {
            atRisk.add(name);
        } else {
            onOtherNodes++;
        }
    }

    private static List<Integer> ids(List<QuorumVoter> voters) {
        return voters.stream().map(QuorumVoter::nodeId).toList();
    }

    private Optional<String> lastChangeTime() {
        return plan.lastChangeTime()
                .map(time -> time.truncatedTo(ChronoUnit.SECONDS))
                .map(Instant::toString);
    }

    void addTo(JsonBuilder json) {
        json.put("term", plan.logEnd().term())
                .put("offset", plan.logEnd().index())
                .put("lastChangeTime", lastChangeTime().orElse(null))
                .put("stale", plan.isStale())
                .put("afterRollback", plan.isAfterRollback())
                .put("unreachableVoters", ids(plan.unreachable()))
                .put("runningVoters", ids(plan.running()))
                .put("partitionsInSyncHere", local)
                .put("partitionsInSyncElsewhere", onOtherNodes)
                .put("partitionsAtRisk", atRisk)
                .put("partitionsBeingReassigned", reassigning);
    }

    void print(PrintWriter out) {
        out.printf(
                "The metadata log of node %d ends at term %d, offset %d. Its last change was"
                        + " applied at %s.%n",
                nodeId,
                plan.logEnd().term(),
                plan.logEnd().index(),
                lastChangeTime().orElse("an unknown time"));
        if (plan.isStale()) {
            out.println("Warning: this node's disk is an older copy and has not caught up.");
        }
        out.println(
                "If several voters survive, recover only the one with the highest term, and then"
                        + " the highest offset.");
        out.println();
        out.println(
                plan.unreachable().isEmpty() && plan.running().isEmpty()
                        ? "There are no other voters."
                        : "Voters to remove:");
        plan.unreachable()
                .forEach(
                        voter ->
                                out.printf(
                                        "  node %d at %s does not respond%n",
                                        voter.nodeId(), voter.endpoint()));
        plan.running()
                .forEach(
                        voter ->
                                out.printf(
                                        "  node %d at %s is running, and has no newer metadata%n",
                                        voter.nodeId(), voter.endpoint()));
        out.println();
        out.println("Partitions, according to this node's metadata:");
        out.printf("  %d in sync on this node%n", local);
        out.printf("  %d in sync on other nodes, which must be started%n", onOtherNodes);
        out.printf(
                "  %d in sync only on voters that do not respond%s%n", atRisk.size(), list(atRisk));
        if (!reassigning.isEmpty()) {
            out.printf("  %d being reassigned%s%n", reassigning.size(), list(reassigning));
            out.println(
                    "These reassignments may have completed. Queued ones are cancelled. The other"
                        + " partitions stay offline until all their replicas are running, or you"
                        + " elect a leader; see docs/guides/recovery.md.");
        }
        if (plan.isAfterRollback()) {
            out.println(
                    "This metadata was rolled back, so these numbers may be outdated. A partition"
                        + " with several replicas stays offline until all of them are running, or"
                        + " you elect a leader; see docs/guides/recovery.md#offline-partitions.");
        }
        out.println();
        out.println("May be lost:");
        out.println(
                "  Metadata changes after that offset, such as new topics and configuration"
                        + " changes.");
        out.println(
                "  Acknowledged records of partitions that have no in-sync replica on a surviving"
                        + " node.");
        out.println(
                "  If the other voters ran on without this node, the records that they acknowledged"
                        + " meanwhile.");
    }

    private static String list(List<String> partitions) {
        if (partitions.isEmpty()) {
            return "";
        }
        var listed =
                partitions.stream()
                        .limit(MAX_LISTED_PARTITIONS)
                        .collect(Collectors.joining(", ", ": ", ""));
        return partitions.size() > MAX_LISTED_PARTITIONS
                ? listed + " and others (--output json lists all)"
                : listed;
    }
}
