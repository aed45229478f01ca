// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.text.DisplayText;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Diagnoses why a partition is unavailable, under-replicated or slow to commit, for `weir explain
/// partition`.
public final class PartitionFindings {

    /// A healthy partition commits within milliseconds. A replica that delays a commit for at least
    /// this long is reported.
    static final long COMMIT_DELAY_THRESHOLD_MS = 500;

    /// Fewer flushes indicate a stall and not a lack of capacity.
    private static final int MIN_SLOW_FLUSHES = 10;

    private PartitionFindings() {}

    /// Returns the findings for a partition, most important first. The list is never empty.
    public static List<Finding> of(PartitionFacts facts) {
        var findings = new ArrayList<>(problems(facts));
        var id = new TopicIdPartition(facts.topic().topicId(), facts.partition());
        PartitionLossFinding.of(facts.image(), facts.topic().name(), id).ifPresent(findings::add);
        PartitionLossFinding.ofRecovery(facts.image()).ifPresent(findings::add);
        var reassignment =
                facts.state().isReassigning()
                        ? Optional.of(ReassignmentFindings.of(facts))
                        : Optional.<Finding>empty();
        if (findings.isEmpty()
                && !OpenTransactionFindings.isOverdue(facts)
                && reassignment
                        .filter(each -> each.code() == HealthCode.REASSIGNMENT_BLOCKED)
                        .isEmpty()) {
            findings.add(healthy(facts));
        }
        OpenTransactionFindings.of(facts).ifPresent(findings::add);
        reassignment.ifPresent(findings::add);
        return findings;
    }

    /// Returns the partition's problems, most important first, or an empty list if it is healthy.
    static List<Finding> problems(PartitionFacts facts) {
        var findings = new ArrayList<Finding>();
        if (!facts.hasController()) {
            findings.add(noController());
        }
        if (facts.hasLeader()) {
            addLeaderFindings(facts, findings);
        } else {
            findings.add(LeaderlessFindings.of(facts));
        }
        for (var node : facts.state().replicas()) {
            ReplicaFindings.of(facts, node)
                    .filter(finding -> !isNormalCatchUp(facts, node, finding))
                    .ifPresent(findings::add);
        }
        return findings;
    }

    /// A replica that a reassignment has added is expected to be behind.
    private static boolean isNormalCatchUp(PartitionFacts facts, int node, Finding finding) {
        return facts.state().addedReplicas().contains(node)
                && (finding.code() == HealthCode.REPLICA_CATCHING_UP
                        || finding.code() == HealthCode.REPLICA_JOINING);
    }

    private static void addLeaderFindings(PartitionFacts facts, List<Finding> findings) {
        int leader = facts.state().leader().orElseThrow();
        switch (facts.leader()) {
            case LeaderReport.Unavailable(var cause) -> {
                findings.add(leaderUnresponsive(leader, facts.leaderAddress(), cause));
                if (facts.isUnderMinIsr()) {
                    findings.add(notEnoughReplicas(facts));
                }
            }
            case LeaderReport.Available available -> {
                addLeaderDiskFindings(leader, available.report(), findings);
                if (available.isCorrupt()) {
                    findings.add(corruption(facts, leader));
                }
                if (facts.isUnderMinIsr()) {
                    findings.add(notEnoughReplicas(facts));
                } else {
                    addCommitDelayFindings(facts, available, findings);
                }
                if (isSaturated(available.flushes())) {
                    findings.add(diskSaturated(leader, available.flushes()));
                }
                if (!available.clockWarning().isEmpty()) {
                    findings.add(clockUnreliable(leader, available.clockWarning()));
                }
            }
        }
    }

    private static Finding healthy(PartitionFacts facts) {
        var state = facts.state();
        String replicas;
        if (state.isReassigning()) {
            replicas = ", all original replicas are in sync";
        } else if (state.replicationFactor() == 1) {
            replicas = " and the only replica";
        } else {
            replicas = ", all " + state.replicationFactor() + " replicas are in sync";
        }
        return Finding.of(
                HealthCode.HEALTHY,
                List.of(),
                DisplayText.nodes(List.of(state.leader().orElseThrow()))
                        + " is the leader"
                        + replicas
                        + ", and commits are not delayed");
    }

    private static Finding noController() {
        return Finding.of(
                        HealthCode.NO_CONTROLLER,
                        List.of(),
                        "there is no active controller: leader elections and ISR changes are"
                            + " blocked until a majority of the voters is running and connected")
                .withAdvice("check the quorum and start the voters that are down")
                .withCommand("weir cluster quorum");
    }

    private static Finding leaderUnresponsive(int leader, String address, String cause) {
        return Finding.of(
                        HealthCode.LEADER_UNRESPONSIVE,
                        List.of(leader),
                        "node "
                                + leader
                                + " is the leader according to the metadata, but is not responding:"
                                + " "
                                + cause)
                .withAdvice(
                        "check that node "
                                + leader
                                + " is running and reachable at "
                                + address
                                + ", and read its log; another in-sync replica takes over as soon"
                                + " as the controller fences it");
    }

    private static boolean isSaturated(FlushActivity flushes) {
        return flushes.slowCount() >= MIN_SLOW_FLUSHES
                && flushes.slowBusyMs() >= FlushActivity.WINDOW_MS * 3 / 4;
    }

    private static Finding diskSaturated(int leader, FlushActivity flushes) {
        return Finding.of(
                        HealthCode.DISK_SATURATED,
                        List.of(leader),
                        "a disk of the leader, node %d, is a bottleneck: in the last %s, %s slow flushes took %s on average"
                                .formatted(
                                        leader,
                                        DisplayText.roundedDuration(FlushActivity.WINDOW_MS),
                                        DisplayText.count(flushes.slowCount()),
                                        DisplayText.duration(flushes.slowMeanMs())))
                .withMeasure(Measure.DURATION_MS, flushes.slowMeanMs())
                .withAdvice(
                        "compare the output of 'iostat -x' on that node with the volume's IOPS and"
                                + " throughput limits; raise the limit that is reached, or enable"
                                + " compression in the producers");
    }

    private static Finding clockUnreliable(int leader, String warning) {
        return Finding.of(
                        HealthCode.CLOCK_UNRELIABLE,
                        List.of(leader),
                        "time-based retention is suspended on the leader, node "
                                + leader
                                + ": "
                                + warning)
                .withAdvice("compare the nodes' clocks and synchronize them, for example with NTP")
                .withCommand("weir cluster describe");
    }

    private static void addLeaderDiskFindings(
            int leader, ReplicaDiagnostics report, List<Finding> findings) {
        if (report.role() instanceof ReplicaRole.Offline) {
            findings.add(directoryOffline(leader));
        }
        if (report.isDiskFull()) {
            findings.add(directoryFull(leader));
        }
        if (report.role() instanceof ReplicaRole.Leader(_, _, long epochStart)
                && report.highWatermark() < epochStart) {
            findings.add(highWatermarkNotReady(leader, report, epochStart));
        }
    }

    static Finding directoryOffline(int leader) {
        return Finding.of(
                        HealthCode.LOG_DIR_OFFLINE,
                        List.of(leader),
                        "the data directory of the leader, node "
                                + leader
                                + ", has failed: it accepts no records, and serves only those that"
                                + " it can still read")
                .withAdvice(
                        "find the first error in the log of node "
                                + leader
                                + ", repair or replace the disk, remove the file 'failed' in the"
                                + " data directory, and restart the node; if the disk is only full,"
                                + " freeing space is enough");
    }

    private static Finding directoryFull(int leader) {
        return Finding.of(
                        HealthCode.LOG_DIR_FULL,
                        List.of(leader),
                        "the disk of the leader, node "
                                + leader
                                + ", was too full for the last write; reads still work")
                .withAdvice(
                        "free up bytes or inodes on that node, or lower retention.bytes of a large"
                                + " topic");
    }

    private static Finding corruption(PartitionFacts facts, int leader) {
        var prefix = "some records on the disk of the leader, node " + leader + ", are corrupt; ";
        return facts.state().isr().size() > 1
                ? Finding.of(
                                HealthCode.RECORD_CORRUPT,
                                List.of(leader),
                                prefix + "they are served and repaired from another replica")
                        .withAdvice("check that disk, which may be failing")
                : Finding.of(
                                HealthCode.RECORD_CORRUPT,
                                List.of(leader),
                                prefix
                                        + "no other replica is in sync to repair them, so reading"
                                        + " them fails")
                        .withAdvice(
                                "bring another replica back; if there is none, consumers can skip"
                                    + " the corrupt records by resuming at the offset given in the"
                                    + " error, or a salvage gives them up")
                        .withCommand(
                                DisplayText.command(
                                        "weir topic salvage",
                                        facts.topic().name(),
                                        "--partition " + facts.partition()));
    }

    private static Finding highWatermarkNotReady(
            int leader, ReplicaDiagnostics report, long epochStart) {
        return Finding.of(
                        HealthCode.HIGH_WATERMARK_NOT_READY,
                        List.of(leader),
                        "node "
                                + leader
                                + " is a new leader and cannot report the latest offset until it"
                                + " has committed "
                                + DisplayText.records(epochStart - report.highWatermark())
                                + " from earlier leader epochs")
                .withMeasure(Measure.OFFSET, epochStart)
                .withMeasure(Measure.RECORDS, epochStart - report.highWatermark());
    }

    private static Finding notEnoughReplicas(PartitionFacts facts) {
        int inSync = facts.state().isr().size();
        int replicas = facts.state().replicationFactor();
        int needed = facts.effectiveMinIsr();
        var minimum = facts.setting(ConfigKeys.MIN_INSYNC_REPLICAS);
        var finding =
                Finding.of(
                                HealthCode.NOT_ENOUGH_REPLICAS,
                                facts.outOfSync(),
                                "writes with acks=all are rejected, and no records are committed: "
                                        + inSync
                                        + " of "
                                        + replicas
                                        + " replicas "
                                        + (inSync == 1 ? "is" : "are")
                                        + " in sync, but "
                                        + minimum.text()
                                        + " requires "
                                        + needed)
                        .withSettings(List.of(minimum))
                        .withMeasure(Measure.REPLICAS_NEEDED, needed);
        var advice = "bring " + DisplayText.someOf(needed - inSync, facts.outOfSync()) + " back";
        if (needed < replicas || replicas < 3) {
            return finding.withAdvice(advice);
        }
        return finding.withAdvice(
                        advice
                                + "; min.insync.replicas requires all replicas, so consider"
                                + " lowering it to tolerate a node failure")
                .withCommand(
                        DisplayText.command(
                                "weir topic alter",
                                facts.topic().name(),
                                "--config min.insync.replicas=" + (replicas - 1)));
    }

    private static void addCommitDelayFindings(
            PartitionFacts facts, LeaderReport.Available available, List<Finding> findings) {
        var report = available.report();
        if (report.logEndOffset() == report.highWatermark()) {
            return;
        }
        for (var replica : report.replicas()) {
            boolean isLeader = facts.state().isLedBy(replica.nodeId());
            long delayMs = isLeader ? available.flushes().oldestRunningMs() : replica.lagMs();
            if (delayMs >= COMMIT_DELAY_THRESHOLD_MS
                    && isAwaited(replica, report, report.highWatermark())) {
                var finding =
                        isLeader
                                ? delayedByLeader(facts, report, delayMs)
                                : delayedByFollower(replica, report, delayMs);
                findings.add(
                        finding.withMeasure(
                                        Measure.RECORDS,
                                        report.logEndOffset() - report.highWatermark())
                                .withMeasure(Measure.OFFSET, report.highWatermark())
                                .withMeasure(Measure.DURATION_MS, delayMs));
            }
        }
    }

    /// Returns whether committing the record at `offset` is waiting for this replica.
    static boolean isAwaited(ReplicaProgress replica, ReplicaDiagnostics report, long offset) {
        return replica.isInMaximalIsr() && replica.end(report.durability()).orElse(0) <= offset;
    }

    private static Finding delayedByLeader(
            PartitionFacts facts, ReplicaDiagnostics report, long delayMs) {
        int leader = facts.state().leader().orElseThrow();
        var finding =
                Finding.of(
                                HealthCode.HIGH_WATERMARK_HELD_BACK,
                                List.of(leader),
                                describeUncommitted(report)
                                        + " for the disk of the leader, node "
                                        + leader
                                        + ", where a flush has been running for "
                                        + DisplayText.duration(delayMs))
                        .withAdvice("check that disk");
        return facts.state().isr().size() == 1
                ? finding
                : finding.withAdvice(
                                "check that disk; in the meantime, drain the node so that other"
                                        + " nodes take over leadership")
                        .withCommand("weir cluster drain " + leader);
    }

    private static Finding delayedByFollower(
            ReplicaProgress replica, ReplicaDiagnostics report, long delayMs) {
        int node = replica.nodeId();
        boolean hasAll = replica.appendedOffset().orElse(0) >= report.logEndOffset();
        String cause;
        if (!replica.hasSession()) {
            cause = "which is not fetching";
        } else if (hasAll && report.durability() == Durability.FSYNC) {
            cause = "which has appended but not yet flushed the data";
        } else {
            cause = "which is lagging";
        }
        return Finding.of(
                        HealthCode.HIGH_WATERMARK_HELD_BACK,
                        List.of(node),
                        describeUncommitted(report)
                                + " for node "
                                + node
                                + ", "
                                + cause
                                + "; the delay is "
                                + DisplayText.duration(delayMs))
                .withAdvice(
                        "check the load, disk and network of node "
                                + node
                                + "; it is removed from the ISR if it lags for longer than"
                                + " replica.lag.time.max.ms");
    }

    private static String describeUncommitted(ReplicaDiagnostics report) {
        long count = report.logEndOffset() - report.highWatermark();
        return DisplayText.records(count)
                + (count == 1 ? " is" : " are")
                + " appended but not committed, waiting";
    }
}
