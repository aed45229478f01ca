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
    static final long HELD_MS = 500;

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
        if (facts.isLed()) {
            ofLeader(facts, findings);
        } else {
            findings.add(LeaderlessFindings.of(facts));
        }
        for (var node : facts.state().replicas()) {
            ReplicaFindings.of(facts, node).ifPresent(findings::add);
        }
        return findings;
    }

    private static void ofLeader(PartitionFacts facts, List<Finding> findings) {
        int leader = facts.state().leader().orElseThrow();
        switch (facts.leader()) {
            case LeaderWord.Unheard(var why) -> {
                findings.add(silent(leader, facts.leaderAddress(), why));
                if (facts.isBelowMinimum()) {
                    findings.add(notEnoughReplicas(facts));
                }
            }
            case LeaderWord.Heard heard -> {
                ofItsDisk(leader, heard.report(), findings);
                if (heard.isDamaged()) {
                    findings.add(damaged(facts, leader));
                }
                if (facts.isBelowMinimum()) {
                    findings.add(notEnoughReplicas(facts));
                } else {
                    heldBack(facts, heard, findings);
                }
                if (!heard.clockDoubt().isEmpty()) {
                    findings.add(clockDoubted(leader, heard.clockDoubt()));
                }
            }
        }
    }

    private static Finding healthy(PartitionFacts facts) {
        var state = facts.state();
        return Finding.of(
                FindingCode.HEALTHY,
                List.of(),
                Words.nodes(List.of(state.leader().orElseThrow()))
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
                .advising("start the voters that are down; this shows who they are")
                .commanding("weir cluster quorum");
    }

    private static Finding silent(int leader, String address, String why) {
        return Finding.of(
                        FindingCode.LEADER_UNRESPONSIVE,
                        List.of(leader),
                        "node " + leader + " leads by the metadata, but does not tell: " + why)
                .advising(
                        "look whether node "
                                + leader
                                + " runs and can be reached at "
                                + address
                                + ", and at its log; another replica in sync"
                                + " leads as soon as a controller misses it");
    }

    private static Finding clockDoubted(int leader, String doubt) {
        return Finding.of(
                        FindingCode.CLOCK_UNRELIABLE,
                        List.of(leader),
                        "node " + leader + ", which leads, keeps what is old: " + doubt)
                .advising("set the clocks right, by NTP for example; this shows them all")
                .commanding("weir cluster describe");
    }

    // ---- the leader's disk

    private static void ofItsDisk(int leader, ReplicaReport report, List<Finding> findings) {
        if (report.role() instanceof ReplicaRole.Offline) {
            findings.add(directoryOffline(leader));
        }
        if (report.isFull()) {
            findings.add(directoryFull(leader));
        }
        if (report.role() instanceof ReplicaRole.Leader(_, _, long epochStart)
                && report.highWatermark() < epochStart) {
            findings.add(notReady(leader, report, epochStart));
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
                .advising(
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
                .advising("free space there, or let a large topic keep less (retention.bytes)");
    }

    private static Finding damaged(PartitionFacts facts, int leader) {
        var what = "some records on the disk of node " + leader + ", which leads, are damaged; ";
        return facts.state().isr().size() > 1
                ? Finding.of(
                                FindingCode.RECORD_CORRUPT,
                                List.of(leader),
                                what
                                        + "readers get them from another replica, and with its copy"
                                        + " they are mended")
                        .advising("look at that disk: it may be failing")
                : Finding.of(
                                FindingCode.RECORD_CORRUPT,
                                List.of(leader),
                                what
                                        + "no other replica is in sync to mend them, and who reads"
                                        + " there is refused")
                        .advising(
                                "bring another replica back; where there is none, readers can go"
                                        + " on behind them, at the offset that the error names");
    }

    private static Finding notReady(int leader, ReplicaReport report, long epochStart) {
        return Finding.of(
                        FindingCode.HIGH_WATERMARK_NOT_READY,
                        List.of(leader),
                        "node "
                                + leader
                                + " is a new leader: it does not say what the latest offset is"
                                + " before "
                                + Words.records(epochStart - report.highWatermark())
                                + " of earlier leaders are confirmed")
                .measuring(Measure.OFFSET, epochStart)
                .measuring(Measure.RECORDS, epochStart - report.highWatermark());
    }

    // ---- what is not committed

    private static Finding notEnoughReplicas(PartitionFacts facts) {
        int inSync = facts.state().isr().size();
        int replicas = facts.state().replicas().size();
        int needed = facts.replicasNeeded();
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
                        .decidedBy(List.of(minimum))
                        .measuring(Measure.REPLICAS_NEEDED, needed);
        var back = "bring " + Words.someOf(needed - inSync, facts.outOfSync()) + " back";
        if (needed < replicas || replicas < 3) {
            return finding.advising(back);
        }
        return finding.advising(back + "; a minimum of all replicas lets no node be missing")
                .commanding(
                        "weir topic alter "
                                + facts.topic().name()
                                + " --config min.insync.replicas="
                                + (replicas - 1));
    }

    private static void heldBack(
            PartitionFacts facts, LeaderWord.Heard heard, List<Finding> findings) {
        var report = heard.report();
        if (report.logEndOffset() == report.highWatermark()) {
            return;
        }
        for (var replica : report.replicas()) {
            boolean isLeader = facts.state().isLedBy(replica.nodeId());
            long ms = isLeader ? heard.oldestFlushMs() : replica.behindMs();
            if (ms >= HELD_MS && isAwaited(replica, report, report.highWatermark())) {
                var finding =
                        isLeader
                                ? heldByLeader(facts, report, ms)
                                : heldByFollower(replica, report, ms);
                findings.add(
                        finding.measuring(
                                        Measure.RECORDS,
                                        report.logEndOffset() - report.highWatermark())
                                .measuring(Measure.OFFSET, report.highWatermark())
                                .measuring(Measure.DURATION_MS, ms));
            }
        }
    }

    /// Whether the record at an offset waits for a replica.
    static boolean isAwaited(ReplicaProgress replica, ReplicaReport report, long offset) {
        return replica.isAwaited() && replica.end(report.durability()).orElse(0) <= offset;
    }

    private static Finding heldByLeader(PartitionFacts facts, ReplicaReport report, long ms) {
        int leader = facts.state().leader().orElseThrow();
        var finding =
                Finding.of(
                                FindingCode.HIGH_WATERMARK_HELD_BACK,
                                List.of(leader),
                                waiting(report)
                                        + " for the disk of node "
                                        + leader
                                        + ", the leader, which has been flushing for "
                                        + Words.time(ms))
                        .advising("look at that disk");
        return facts.state().isr().size() == 1
                ? finding
                : finding.advising("look at that disk; this lets other nodes lead meanwhile")
                        .commanding("weir cluster drain " + leader);
    }

    private static Finding heldByFollower(ReplicaProgress replica, ReplicaReport report, long ms) {
        int node = replica.nodeId();
        boolean hasAll = replica.appendedOffset().orElse(0) >= report.logEndOffset();
        String why;
        if (!replica.hasSession()) {
            why = "which asks for no records";
        } else if (hasAll && report.durability() == Durability.FSYNC) {
            why = "which has them, but not on its disk";
        } else {
            why = "which is behind";
        }
        return Finding.of(
                        FindingCode.HIGH_WATERMARK_HELD_BACK,
                        List.of(node),
                        waiting(report)
                                + " for node "
                                + node
                                + ", "
                                + why
                                + ", since "
                                + Words.time(ms))
                .advising(
                        "look at the load, disk and network of node "
                                + node
                                + "; it leaves the ISR if it stays behind for"
                                + " replica.lag.time.max.ms");
    }

    private static String waiting(ReplicaReport report) {
        long count = report.logEndOffset() - report.highWatermark();
        return Words.records(count)
                + (count == 1 ? " is" : " are")
                + " appended and not committed: "
                + (count == 1 ? "it waits" : "they wait");
    }
}
