// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.common.text.DisplayText;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Checks one node's status report for health problems: stalls, failing requests, full disks,
/// garbage collection overload, an unreliable clock and faulty replicas.
final class NodeReportFindings {

    /// How long a symptom must last to be reported. Together with the sampling period and the time
    /// to collect status reports, this keeps a failure from staying unreported for more than 10 s.
    static final long SYMPTOM_THRESHOLD_MS = 3_500;

    /// A disk with a smaller fraction of free space is reported as nearly full.
    private static final double MIN_FREE_RATIO = 0.10;

    /// A disk with less free space accepts no more records: logs reserve 64 MiB for the metadata,
    /// and grow in steps of several MiB.
    private static final long FULL_BYTES = 72L << 20;

    private final ClusterFacts facts;
    private final NodeReport report;
    private final Subject subject;
    private final String node;
    private final List<ClusterFinding> findings = new ArrayList<>();

    private NodeReportFindings(ClusterFacts facts, NodeReport report) {
        this.facts = facts;
        this.report = report;
        this.subject = Subject.node(report.nodeId());
        this.node = "Node " + report.nodeId();
    }

    static List<ClusterFinding> of(ClusterFacts facts, NodeReport report) {
        var evaluation = new NodeReportFindings(facts, report);
        evaluation.addProblems();
        evaluation.addDelays();
        evaluation.addDisks();
        evaluation.addProcess();
        report.diagnostics().replicaFaults().forEach(evaluation::addReplicaFault);
        return evaluation.findings;
    }

    private void addProblems() {
        for (var problem : report.diagnostics().problems()) {
            findings.add(
                    new ClusterFinding(
                            problem.code(),
                            problem.severity(),
                            true,
                            subject,
                            node + ": " + visibleMessage(problem),
                            DisplayText.sentence(problem.remedy()),
                            "",
                            0));
        }
    }

    /// Returns the message of a problem, unless it may name a topic that is hidden.
    private String visibleMessage(NodeProblem problem) {
        if (!problem.mayNameTopics() || facts.visibility().showsEveryTopic(facts.image())) {
            return problem.message();
        }
        return problem.code() == HealthCode.METADATA_DIVERGED
                ? "the metadata logs have diverged"
                : "the details are shown only to users who may describe all topics";
    }

    private void addDelays() {
        var diagnostics = report.diagnostics();
        if (diagnostics.oldestWorkMs() >= SYMPTOM_THRESHOLD_MS) {
            add(
                    HealthCode.NODE_STALLED,
                    node
                            + " has been waiting for a disk or a thread for "
                            + DisplayText.duration(diagnostics.oldestWorkMs()),
                    "Requests that depend on it are delayed too. Check the node's disks (dmesg,"
                            + " iostat) and its CPU load.");
        }
        if (facts.isFenced(report.nodeId())) {
            return;
        }
        if (diagnostics.metadataLagMs() >= SYMPTOM_THRESHOLD_MS) {
            add(
                    HealthCode.METADATA_STALE,
                    node
                            + " has not applied a metadata change for "
                            + DisplayText.duration(diagnostics.metadataLagMs()),
                    "It may not know which partitions it leads. Check its connection to the"
                            + " controller, its disks and its log.");
        }
        var reasons =
                diagnostics.failingRequests().stream()
                        .filter(each -> each.durationMs() >= SYMPTOM_THRESHOLD_MS)
                        .map(FailingRequests::reason)
                        .toList();
        if (!reasons.isEmpty()) {
            add(
                    HealthCode.REQUESTS_FAILING,
                    node
                            + " keeps rejecting client requests: "
                            + DisplayText.abbreviatedList(reasons),
                    "If no other finding explains it, see the node's log and"
                            + " docs/reference/errors.md.");
        }
        if (!report.isComplete()) {
            findings.add(
                    ClusterFinding.of(
                                    HealthCode.REPORT_INCOMPLETE,
                                    subject,
                                    node + " has not reported all of its partitions and groups",
                                    "It is loading consumer groups or is busy. Their lag is unknown"
                                            + " until it has finished.")
                            .selfHealing());
        } else if (report.omittedGroups() > 0) {
            add(
                    HealthCode.REPORT_INCOMPLETE,
                    "%s has omitted its %d largest consumer group(s) from its report, so their lag is unknown"
                            .formatted(node, report.omittedGroups()),
                    "The node that collects the reports has no memory for them. Delete unused"
                            + " groups, or increase WEIR_HEAP on all nodes.");
        }
    }

    private void addDisks() {
        var disks =
                report.process().directories().stream()
                        .filter(disk -> disk.totalBytes() > 0)
                        .sorted(Comparator.comparingDouble(NodeReportFindings::freeRatio))
                        .toList();
        // The replicas of an owner at its share report the same fault, although others can write.
        boolean isOwnerRejected =
                report.diagnostics().problems().stream()
                        .anyMatch(problem -> problem.code() == HealthCode.OWNER_AT_DISK_LIMIT);
        boolean isRejecting =
                !isOwnerRejected
                        && report.diagnostics().replicaFaults().stream()
                                .anyMatch(fault -> fault.kind() == ReplicaFault.Kind.FULL);
        for (var disk : disks) {
            var remedy =
                    "Free up space at "
                            + disk.path()
                            + ", or lower retention.bytes for a large topic. ";
            if (disk.freeBytes() < FULL_BYTES || (isRejecting && disk.equals(disks.getFirst()))) {
                findings.add(
                        ClusterFinding.of(
                                HealthCode.DISK_FULL,
                                subject,
                                "The disk of node %d at %s is full"
                                        .formatted(report.nodeId(), disk.path()),
                                remedy
                                        + (disk.freeBytes() < FULL_BYTES
                                                ? ""
                                                : "The disk has free bytes, so check its inodes"
                                                        + " (df -i) and its quota. ")
                                        + "The replicas on this disk reject writes, but reads still"
                                        + " work."));
            } else if (freeRatio(disk) < MIN_FREE_RATIO) {
                long used = 100 - disk.freeBytes() * 100 / disk.totalBytes();
                add(
                        HealthCode.DISK_NEARLY_FULL,
                        "The disk of node " + report.nodeId() + " is " + used + " % full",
                        remedy
                                + "Once the disk is full, writes are rejected, but reads still"
                                + " work.");
            }
        }
    }

    private static double freeRatio(Directory disk) {
        return (double) disk.freeBytes() / disk.totalBytes();
    }

    private void addProcess() {
        if (report.process().isGcOverloaded()) {
            add(
                    HealthCode.GC_OVERLOADED,
                    node + " spends too much time in garbage collection pauses",
                    "Its heap may be too small, or a lack of CPU or swapping may lengthen the"
                        + " pauses. Check the machine's load. If it is normal, increase the heap"
                        + " (WEIR_HEAP) or reduce the node's load. Until the pauses have been"
                        + " normal for a while, leadership of this node's partitions moves to"
                        + " in-sync replicas on healthy nodes where possible.");
        }
        var warning = report.process().clockWarning();
        if (!warning.isEmpty()) {
            findings.add(
                    ClusterFinding.of(
                                    HealthCode.CLOCK_UNRELIABLE,
                                    subject,
                                    node
                                            + " has an unreliable clock and has suspended"
                                            + " time-based retention",
                                    DisplayText.sentence(warning)
                                            + " Synchronize the clocks, for example with NTP.")
                            .withCommand("weir cluster describe"));
        }
    }

    private void addReplicaFault(ReplicaFault fault) {
        var topic = facts.image().topics().topic(fault.example().topicId());
        if (topic.isEmpty()
                || fault.durationMs() < SYMPTOM_THRESHOLD_MS
                || facts.isFenced(report.nodeId())) {
            return;
        }
        var topicName = topic.get().name();
        var name = facts.visibility().partitionName(topicName, fault.example().partition());
        var replicas =
                fault.count() == 1
                        ? name
                        : DisplayText.partitions(fault.count()) + ", such as " + name;
        var command =
                facts.visibility().topics().test(topicName)
                        ? DisplayText.command("weir explain partition", topicName)
                                + " "
                                + fault.example().partition()
                        : "";
        replicaFinding(fault, name, replicas)
                .ifPresent(finding -> findings.add(finding.withCommand(command)));
    }

    private Optional<ClusterFinding> replicaFinding(
            ReplicaFault fault, String example, String replicas) {
        return switch (fault.kind()) {
            case STALLED ->
                    Optional.of(
                            ClusterFinding.of(
                                    HealthCode.HIGH_WATERMARK_STALLED,
                                    subject,
                                    "%s leads %s, whose high watermark has not advanced for %s"
                                            .formatted(
                                                    node,
                                                    example,
                                                    DisplayText.duration(fault.durationMs())),
                                    "Writes with acks=all wait, and consumers get no new records. A"
                                            + " replica's disk or network is slow or has failed."));
            case OFFLINE ->
                    Optional.of(
                            ClusterFinding.of(
                                    HealthCode.REPLICAS_OFFLINE,
                                    subject,
                                    node + " cannot use its replica of " + replicas,
                                    "See the node's log for the cause."));
            case CORRUPT ->
                    Optional.of(
                            ClusterFinding.of(
                                    HealthCode.REPLICAS_CORRUPT,
                                    subject,
                                    node + " has corrupt records in " + replicas,
                                    "Reading them fails unless another replica has them. Check the"
                                            + " disk. If this lasts, see WeirRecordsCorrupt in"
                                            + " docs/guides/runbook.md."));
            case AHEAD ->
                    Optional.of(
                            ClusterFinding.of(
                                    HealthCode.REPLICAS_AHEAD,
                                    subject,
                                    node
                                            + " has committed records that the leader lacks in "
                                            + replicas,
                                    "The replica keeps these records and has stopped replicating."
                                            + " See WeirReplicaAhead in docs/guides/runbook.md."));
            // addDisks() reports this, with the path of the disk.
            case FULL -> Optional.empty();
        };
    }

    private void add(HealthCode code, String title, String detail) {
        findings.add(ClusterFinding.of(code, subject, title, detail));
    }
}
