// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.ReplicaProgress;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.replica.core.ReplicaRole;

import java.util.ArrayList;
import java.util.List;

/// Why a partition is unavailable, under-replicated or behind.
public final class PartitionFindings {

    /// A healthy partition commits in milliseconds: what waits for longer than this is held back.
    static final long COMMIT_DELAY_THRESHOLD_MS = 500;

    private PartitionFindings() {}

    /// What there is to say, what weighs most first.
    ///
    /// @return never empty
    public static List<Finding> of(PartitionFacts facts) {
        var problems = problems(facts);
        return problems.isEmpty() ? List.of(healthy(facts)) : problems;
    }

    /// What is wrong, what weighs most first.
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
            ReplicaFindings.of(facts, node).ifPresent(findings::add);
        }
        return findings;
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
                if (!available.clockWarning().isEmpty()) {
                    findings.add(clockUnreliable(leader, available.clockWarning()));
                }
            }
        }
    }

    private static Finding healthy(PartitionFacts facts) {
        var state = facts.state();
        return Finding.of(
                FindingCode.HEALTHY,
                List.of(),
                FindingText.nodes(List.of(state.leader().orElseThrow()))
                        + " leads, "
                        + (state.replicas().size() == 1
                                ? "and has the only copy"
                                : "all " + state.replicas().size() + " replicas are in sync")
                        + ", nothing waits for long");
    }

    private static Finding noController() {
        return Finding.of(
                        FindingCode.NO_CONTROLLER,
                        List.of(),
                        "no controller is active: no partition gets a leader, and no ISR changes,"
                                + " until a majority of the voters runs and is connected")
                .withAdvice("start the voters that are down; this shows who they are")
                .withCommand("weir cluster quorum");
    }

    private static Finding leaderUnresponsive(int leader, String address, String cause) {
        return Finding.of(
                        FindingCode.LEADER_UNRESPONSIVE,
                        List.of(leader),
                        "node " + leader + " leads by the metadata, but does not tell: " + cause)
                .withAdvice(
                        "look whether node "
                                + leader
                                + " runs and can be reached at "
                                + address
                                + ", and at its log; another replica in sync"
                                + " leads as soon as a controller misses it");
    }

    private static Finding clockUnreliable(int leader, String warning) {
        return Finding.of(
                        FindingCode.CLOCK_UNRELIABLE,
                        List.of(leader),
                        "node " + leader + ", which leads, keeps what is old: " + warning)
                .withAdvice("set the clocks right, by NTP for example; this shows them all")
                .withCommand("weir cluster describe");
    }

    // ---- the leader's disk

    private static void addLeaderDiskFindings(
            int leader, ReplicaReport report, List<Finding> findings) {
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
                        FindingCode.LOG_DIR_OFFLINE,
                        List.of(leader),
                        "node "
                                + leader
                                + " leads, but its directory failed: it takes no records, and gives"
                                + " out what its disk still gives")
                .withAdvice(
                        "the log of node "
                                + leader
                                + " names the first error; mend or replace the disk, remove the"
                                + " file 'failed' in the data directory, start the node again");
    }

    private static Finding directoryFull(int leader) {
        return Finding.of(
                        FindingCode.LOG_DIR_FULL,
                        List.of(leader),
                        "the disk of node "
                                + leader
                                + ", which leads, had no room for what was last sent; reads go on")
                .withAdvice("free space there, or let a large topic keep less (retention.bytes)");
    }

    private static Finding corruption(PartitionFacts facts, int leader) {
        var prefix = "some records on the disk of node " + leader + ", which leads, are damaged; ";
        return facts.state().isr().size() > 1
                ? Finding.of(
                                FindingCode.RECORD_CORRUPT,
                                List.of(leader),
                                prefix
                                        + "readers get them from another replica, and with its copy"
                                        + " they are mended")
                        .withAdvice("look at that disk: it may be failing")
                : Finding.of(
                                FindingCode.RECORD_CORRUPT,
                                List.of(leader),
                                prefix
                                        + "no other replica is in sync to mend them, and who reads"
                                        + " there is refused")
                        .withAdvice(
                                "bring another replica back; where there is none, readers can go"
                                        + " on behind them, at the offset that the error names");
    }

    private static Finding highWatermarkNotReady(
            int leader, ReplicaReport report, long epochStart) {
        return Finding.of(
                        FindingCode.HIGH_WATERMARK_NOT_READY,
                        List.of(leader),
                        "node "
                                + leader
                                + " is a new leader: it does not say what the latest offset is"
                                + " before "
                                + FindingText.records(epochStart - report.highWatermark())
                                + " of earlier leaders are confirmed")
                .withMeasure(Measure.OFFSET, epochStart)
                .withMeasure(Measure.RECORDS, epochStart - report.highWatermark());
    }

    // ---- what is not committed

    private static Finding notEnoughReplicas(PartitionFacts facts) {
        int inSync = facts.state().isr().size();
        int replicas = facts.state().replicas().size();
        int needed = facts.effectiveMinIsr();
        var minimum = facts.setting(ConfigKeys.MIN_INSYNC_REPLICAS);
        var finding =
                Finding.of(
                                FindingCode.NOT_ENOUGH_REPLICAS,
                                facts.outOfSync(),
                                "acks=all is refused, and nothing is committed: "
                                        + inSync
                                        + " of "
                                        + replicas
                                        + " replicas "
                                        + (inSync == 1 ? "is" : "are")
                                        + " in sync, "
                                        + minimum.text()
                                        + " asks for "
                                        + needed)
                        .withSettings(List.of(minimum))
                        .withMeasure(Measure.REPLICAS_NEEDED, needed);
        var advice = "bring " + FindingText.someOf(needed - inSync, facts.outOfSync()) + " back";
        if (needed < replicas || replicas < 3) {
            return finding.withAdvice(advice);
        }
        return finding.withAdvice(advice + "; a minimum of all replicas lets no node be missing")
                .withCommand(
                        "weir topic alter "
                                + facts.topic().name()
                                + " --config min.insync.replicas="
                                + (replicas - 1));
    }

    private static void addCommitDelayFindings(
            PartitionFacts facts, LeaderReport.Available available, List<Finding> findings) {
        var report = available.report();
        if (report.logEndOffset() == report.highWatermark()) {
            return;
        }
        for (var replica : report.replicas()) {
            boolean isLeader = facts.state().isLedBy(replica.nodeId());
            long delayMs = isLeader ? available.oldestFlushMs() : replica.lagMs();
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

    /// Whether the record at an offset waits for a replica.
    static boolean isAwaited(ReplicaProgress replica, ReplicaReport report, long offset) {
        return replica.isInMaximalIsr() && replica.end(report.durability()).orElse(0) <= offset;
    }

    private static Finding delayedByLeader(
            PartitionFacts facts, ReplicaReport report, long delayMs) {
        int leader = facts.state().leader().orElseThrow();
        var finding =
                Finding.of(
                                FindingCode.HIGH_WATERMARK_HELD_BACK,
                                List.of(leader),
                                describeUncommitted(report)
                                        + " for the disk of node "
                                        + leader
                                        + ", the leader, which has been flushing for "
                                        + FindingText.duration(delayMs))
                        .withAdvice("look at that disk");
        return facts.state().isr().size() == 1
                ? finding
                : finding.withAdvice("look at that disk; this lets other nodes lead meanwhile")
                        .withCommand("weir cluster drain " + leader);
    }

    private static Finding delayedByFollower(
            ReplicaProgress replica, ReplicaReport report, long delayMs) {
        int node = replica.nodeId();
        boolean hasAll = replica.appendedOffset().orElse(0) >= report.logEndOffset();
        String cause;
        if (!replica.hasSession()) {
            cause = "which asks for no records";
        } else if (hasAll && report.durability() == Durability.FSYNC) {
            cause = "which has them, but not on its disk";
        } else {
            cause = "which is behind";
        }
        return Finding.of(
                        FindingCode.HIGH_WATERMARK_HELD_BACK,
                        List.of(node),
                        describeUncommitted(report)
                                + " for node "
                                + node
                                + ", "
                                + cause
                                + ", since "
                                + FindingText.duration(delayMs))
                .withAdvice(
                        "look at the load, disk and network of node "
                                + node
                                + "; it leaves the ISR if it stays behind for"
                                + " replica.lag.time.max.ms");
    }

    private static String describeUncommitted(ReplicaReport report) {
        long count = report.logEndOffset() - report.highWatermark();
        return FindingText.records(count)
                + (count == 1 ? " is" : " are")
                + " appended and not committed: "
                + (count == 1 ? "it waits" : "they wait");
    }
}
