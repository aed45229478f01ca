// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.ClusterFinding.Severity;
import dev.weir.broker.explain.core.ClusterFinding.Subject;
import dev.weir.metadata.image.BrokerState;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Whether all is well, and if not, who has to do something. Immutable.
///
/// @param title the answer, as one would give it to a colleague
/// @param detail what holds all the same
/// @param findings what is wrong: first what needs a person, then what weighs more
/// @param ill how many partitions are not well
public record ClusterHealth(
        String title, String detail, List<ClusterFinding> findings, IllCount ill) {

    /// Partitions that are not well.
    ///
    /// @param leaderless that nobody leads
    /// @param belowMinimum that are led and take no writes with acks=all
    /// @param outOfSync all without a leader, or with a replica out of sync
    public record IllCount(int leaderless, int belowMinimum, int outOfSync) {}

    /// With less room than this a disk needs somebody.
    static final double FREE_SHARE_MIN = 0.10;

    /// A group whose lag does not grow is left alone for so long.
    private static final long LATE_MS = 10 * 60_000;

    /// Below it a lag that grows may be a moment's.
    private static final long LATE_AND_GROWING_MS = 60_000;

    private static final Comparator<ClusterFinding> WEIGHT =
            Comparator.comparing((ClusterFinding finding) -> !finding.needsPerson())
                    .thenComparing(ClusterFinding::severity);

    /// Groups whose lag grows come first, then those furthest behind. Sorting by [#WEIGHT] is
    /// stable and keeps this order.
    private static final Comparator<ClusterFacts.LateGroup> WORST_FIRST =
            Comparator.comparing(ClusterFacts.LateGroup::isFallingBehind)
                    .thenComparingLong(ClusterFacts.LateGroup::behindMs)
                    .reversed();

    /// Judges.
    public static ClusterHealth of(ClusterFacts facts) {
        var findings = new ArrayList<ClusterFinding>();
        if (!facts.hasController()) {
            findings.add(
                    ClusterFinding.broken(
                                    Subject.cluster(),
                                    "No controller is active",
                                    "No partition gets a leader and no topic is made until a"
                                            + " majority of the voters runs and is connected. Start"
                                            + " those that are down.")
                            .commanding("weir cluster quorum"));
        }
        var partitions = IllPartitions.of(facts);
        findings.addAll(partitions.findings());
        NodeFindings.of(facts, findings);
        for (var group : facts.groups().stream().sorted(WORST_FIRST).toList()) {
            if (group.behindMs() >= LATE_MS
                    || (group.isFallingBehind() && group.behindMs() >= LATE_AND_GROWING_MS)) {
                findings.add(late(group));
            }
        }
        findings.sort(WEIGHT);
        return new ClusterHealth(
                title(facts, partitions, findings),
                detail(facts, partitions, findings),
                List.copyOf(findings),
                new IllCount(
                        partitions.leaderless(), partitions.belowMinimum(), facts.ill().size()));
    }

    private static ClusterFinding late(ClusterFacts.LateGroup group) {
        return ClusterFinding.degraded(
                        Subject.group(group.name()),
                        group.name()
                                + " is "
                                + Words.time(group.behindMs())
                                + " behind in "
                                + group.topic()
                                + (group.isFallingBehind() ? ", and falls further back" : ""),
                        (group.slowest().isEmpty()
                                        ? "No member has these partitions."
                                        : "Member " + group.slowest() + " has the oldest of them.")
                                + " Look at it, or start another member.")
                .commanding("weir explain group " + Words.argument(group.name()));
    }

    private static String title(
            ClusterFacts facts, IllPartitions partitions, List<ClusterFinding> findings) {
        if (!facts.hasController()) {
            return "Nobody controls the cluster.";
        }
        if (partitions.leaderless() > 0) {
            return Words.partitions(partitions.leaderless())
                    + (partitions.leaderless() == 1 ? " has" : " have")
                    + " no leader: nothing is written or read there.";
        }
        if (partitions.belowMinimum() > 0) {
            return Words.partitions(partitions.belowMinimum())
                    + (partitions.belowMinimum() == 1 ? " takes" : " take")
                    + " no writes.";
        }
        long needing = findings.stream().filter(ClusterFinding::needsPerson).count();
        if (findings.isEmpty()) {
            return "All is well.";
        }
        var goesOn = "Writes and reads go on. ";
        return switch ((int) needing) {
            case 0 -> goesOn + "What is wrong mends itself.";
            case 1 -> goesOn + "One thing needs you.";
            default -> goesOn + Words.count(needing) + " things need you.";
        };
    }

    private static String detail(
            ClusterFacts facts, IllPartitions partitions, List<ClusterFinding> findings) {
        long serving =
                facts.image().brokers().all().stream().filter(node -> !node.isFenced()).count();
        var nodes = Words.count(serving) + (serving == 1 ? " node serves" : " nodes serve");
        if (findings.isEmpty()) {
            long behindMs =
                    facts.groups().stream()
                            .mapToLong(ClusterFacts.LateGroup::behindMs)
                            .max()
                            .orElse(0);
            return nodes
                    + ", every replica is in sync, no group is more than "
                    + (behindMs <= 1_000 ? "a second" : Words.wholeTime(behindMs))
                    + " behind.";
        }
        long all = facts.image().topics().partitionCount();
        if (partitions.leaderless() > 0) {
            return "The other "
                    + Words.count(all - partitions.leaderless())
                    + " partitions are led. Nothing acknowledged is lost.";
        }
        if (partitions.belowMinimum() > 0) {
            return "Reads go on everywhere, and so do writes to the other "
                    + Words.count(all - partitions.belowMinimum())
                    + " partitions. Nothing acknowledged is lost.";
        }
        return nodes
                + ", every partition has a leader. "
                + (partitions.onOneCopy() == 0
                        ? "Nothing acknowledged is in danger."
                        : Words.partitions(partitions.onOneCopy())
                                + (partitions.onOneCopy() == 1 ? " has" : " have")
                                + " one good copy now.");
    }

    /// Whether something does not work.
    public boolean isBroken() {
        return findings.stream().anyMatch(finding -> finding.severity() == Severity.BROKEN);
    }

    static List<Integer> away(ClusterFacts facts) {
        return facts.image().brokers().all().stream()
                .filter(BrokerState::isFenced)
                .map(BrokerState::nodeId)
                .toList();
    }
}
