// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.HealthCode.Trait;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth.Status;
import dev.weir.common.text.DisplayText;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Computes the cluster's health status and list of problems from metadata and node status reports.
/// The CLI, the console and the metrics all display this one result.
///
/// The cluster is healthy only on positive evidence: an active controller has responded, the
/// evaluating node's metadata is as new as the controller's, and the registered process of every
/// unfenced node has reported. The evaluation is a pure function; see ADR 0027.
public final class HealthEvaluator {

    /// Sorting is stable, so findings of equal rank keep the order in which they were added.
    private static final Comparator<ClusterFinding> MOST_URGENT_FIRST =
            Comparator.comparing((ClusterFinding finding) -> !finding.actionRequired())
                    .thenComparing(ClusterFinding::severity);

    private final ClusterFacts facts;
    private final Optional<QuorumHealth> quorum;
    private final boolean isMetadataCurrent;
    private final UnhealthyPartitionFindings partitions;
    private final BlockedReassignmentFindings reassignments;
    private final LaggingGroups groups;
    private final RetentionFindings retention;

    /// Empty unless the metadata is current.
    private final Optional<LayoutAdvice> layout;

    private final List<ClusterFinding> findings = new ArrayList<>();

    private HealthEvaluator(ClusterFacts facts) {
        this.facts = facts;
        quorum = QuorumHealth.of(facts.clusterStatus(), facts.image());
        isMetadataCurrent =
                quorum.isPresent() && facts.image().offset() >= quorum.get().metadataOffset();
        partitions = UnhealthyPartitionFindings.of(facts, quorum.isPresent());
        reassignments = BlockedReassignmentFindings.of(facts);
        groups = LaggingGroups.of(facts);
        retention = RetentionFindings.of(facts);
        layout =
                isMetadataCurrent
                        ? quorum.map(known -> LayoutAdvice.of(facts, known))
                        : Optional.empty();
    }

    /// Returns the cluster's health according to `facts`.
    public static ClusterHealth evaluate(ClusterFacts facts) {
        var evaluator = new HealthEvaluator(facts);
        evaluator.collectFindings();
        return evaluator.result();
    }

    private void collectFindings() {
        findings.addAll(QuorumFindings.of(facts, quorum));
        Stream.of(partitions.findings(), NodeFindings.of(facts, quorum), reassignments.findings())
                .flatMap(List::stream)
                .map(finding -> isMetadataCurrent ? finding : finding.asLastKnown())
                .forEach(findings::add);
        findings.addAll(AddressFindings.of(facts));
        for (var report : facts.memberReports()) {
            findings.addAll(NodeReportFindings.of(facts, report));
        }
        if (partitions.underMinIsr() > 0) {
            // The high watermark does not move below min.insync.replicas, which is already
            // reported.
            findings.removeIf(finding -> finding.code() == HealthCode.HIGH_WATERMARK_STALLED);
        }
        if (quorum.isPresent() && !isMetadataCurrent) {
            findings.add(staleMetadata(quorum.get()));
        }
        layout.ifPresent(advice -> findings.addAll(advice.findings()));
        findings.addAll(LossFindings.of(facts.image(), facts.visibility()));
        findings.addAll(retention.findings());
        findings.addAll(ShareProblemFindings.of(facts));
        findings.addAll(groups.findings());
        findings.sort(MOST_URGENT_FIRST);
    }

    private ClusterFinding staleMetadata(QuorumHealth known) {
        return ClusterFinding.of(
                HealthCode.METADATA_STALE,
                Subject.node(facts.nodeId()),
                "The metadata of node " + facts.nodeId() + " is out of date",
                "It is at offset %d and the controller is at %d. Query the controller, node %d, for the current state."
                        .formatted(
                                facts.image().offset(),
                                known.metadataOffset(),
                                known.controllerId()));
    }

    private ClusterHealth result() {
        var status = status();
        int reassigning = facts.image().topics().reassigning().size();
        var counts =
                new ClusterHealth.Counts(
                        partitions.leaderless(),
                        partitions.underMinIsr(),
                        facts.unhealthyPartitions().size(),
                        NodeFindings.fenced(facts).size(),
                        reassigning,
                        reassignments.blocked());
        var lag = new ClusterHealth.Lag(groups.maxLagMs(), groups.growing());
        return new ClusterHealth(
                status,
                status != Status.UNHEALTHY && !hasAny(Trait.BLOCKS_RESTART),
                title(status),
                detail(),
                List.copyOf(findings),
                notices(reassigning - reassignments.blocked()),
                facts.nodeId(),
                facts.image().offset(),
                quorum,
                layout.map(
                        advice ->
                                FaultTolerance.of(facts, quorum.orElseThrow(), advice.commands())),
                isMetadataCurrent ? Optional.of(counts) : Optional.empty(),
                isLagKnown() || lag.maxMs() > 0 ? Optional.of(lag) : Optional.empty(),
                retention.visibleSkips(),
                Optional.of(retention.skippedRecords()).filter(count -> count > 0 || isLagKnown()));
    }

    private List<ClusterNotice> notices(int runningReassignments) {
        if (layout.isEmpty()) {
            return List.of();
        }
        var operations = ClusterNotices.of(facts, runningReassignments);
        return Stream.of(operations, layout.get().notices(), retention.notices())
                .flatMap(List::stream)
                .toList();
    }

    private Status status() {
        if (findings.stream().anyMatch(finding -> finding.severity() == Severity.BROKEN)) {
            return Status.UNHEALTHY;
        }
        if (!isMetadataCurrent) {
            return Status.UNKNOWN;
        }
        return findings.isEmpty() ? Status.HEALTHY : Status.DEGRADED;
    }

    private boolean hasAny(Trait trait) {
        return findings.stream().anyMatch(finding -> finding.code().has(trait));
    }

    private boolean isLagKnown() {
        return isMetadataCurrent
                && partitions.leaderless() == 0
                && facts.unfenced().stream()
                        .map(node -> facts.clusterStatus().nodes().get(node.nodeId()))
                        .allMatch(
                                report ->
                                        report != null
                                                && report.isComplete()
                                                && report.omittedGroups() == 0);
    }

    private String title(Status status) {
        if (quorum.isEmpty()) {
            return "Node " + facts.nodeId() + " cannot reach an active controller.";
        }
        if (!isMetadataCurrent) {
            return "Node " + facts.nodeId() + " cannot determine the state of the cluster.";
        }
        if (partitions.leaderless() > 0) {
            return DisplayText.partitions(partitions.leaderless())
                    + (partitions.leaderless() == 1 ? " has" : " have")
                    + " no leader and cannot be read or written.";
        }
        if (partitions.underMinIsr() > 0) {
            return DisplayText.partitions(partitions.underMinIsr())
                    + (partitions.underMinIsr() == 1 ? " rejects" : " reject")
                    + " writes with acks=all.";
        }
        if (status == Status.HEALTHY) {
            return "The cluster is healthy.";
        }
        if (status == Status.UNHEALTHY) {
            return DisplayText.sentence(findings.getFirst().title());
        }
        var service =
                hasAny(Trait.MAY_FAIL_REQUESTS) || !NodeFindings.restarted(facts).isEmpty()
                        ? "Some writes or reads may fail. "
                        : "Writes and reads are working. ";
        long actionCount = findings.stream().filter(ClusterFinding::actionRequired).count();
        return switch ((int) actionCount) {
            case 0 -> service + "The problems should resolve automatically.";
            case 1 -> service + "One problem requires action.";
            default -> service + DisplayText.count(actionCount) + " problems require action.";
        };
    }

    private String detail() {
        if (!isMetadataCurrent) {
            return "The state of the partitions is unknown, because this node's metadata may be out of date. Of the %d known nodes, %s responded."
                    .formatted(
                            facts.image().brokers().all().size(),
                            DisplayText.nodes(facts.clusterStatus().nodes().keySet()));
        }
        var serving = facts.unfenced();
        long responding = serving.stream().filter(node -> facts.isRunning(node.nodeId())).count();
        var nodes =
                DisplayText.count(responding)
                        + (responding == 1 ? " node is serving" : " nodes are serving");
        if (findings.isEmpty()) {
            return nodes
                    + (facts.image().topics().reassigning().isEmpty()
                            ? ", every replica is in sync, and "
                            : ", no partition is under-replicated, and ")
                    + lagDetail();
        }
        long all = facts.image().topics().partitionCount();
        if (partitions.leaderless() > 0) {
            return "The other "
                    + DisplayText.count(all - partitions.leaderless())
                    + " partitions have a leader.";
        }
        if (partitions.underMinIsr() > 0) {
            return "Every partition has a leader, and the other "
                    + DisplayText.count(all - partitions.underMinIsr())
                    + " have enough replicas in sync.";
        }
        return nodes
                + ", and every partition has a leader."
                + (partitions.withSingleIsr() == 0
                        ? ""
                        : " "
                                + DisplayText.partitions(partitions.withSingleIsr())
                                + (partitions.withSingleIsr() == 1 ? " has" : " have")
                                + " only one in-sync replica.");
    }

    private String lagDetail() {
        long lagMs = groups.maxLagMs();
        return "no active consumer group is known to be more than "
                + (lagMs <= 1_000 ? "a second" : DisplayText.roundedDuration(lagMs))
                + " behind."
                + (groups.unknown() == 0
                        ? ""
                        : " Groups whose lag is unknown in some partitions: "
                                + groups.unknown()
                                + ".")
                + (groups.ignored() == 0
                        ? ""
                        : " Groups with lag and no members: " + groups.ignored() + ".");
    }
}
