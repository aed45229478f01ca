// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;

import java.util.ArrayList;
import java.util.List;

/// Why a consumer group does not read, is behind or does not settle.
public final class GroupFindings {

    private GroupFindings() {}

    /// What there is to say, what weighs most first.
    ///
    /// @return never empty
    public static List<Finding> of(GroupFacts facts) {
        var findings = new ArrayList<Finding>();
        if (facts.group().members().isEmpty()) {
            findings.add(empty(facts));
        }
        MemberFindings.disconnected(facts).ifPresent(findings::add);
        MemberFindings.revoking(facts).ifPresent(findings::add);
        MemberFindings.withoutTopics(facts).ifPresent(findings::add);
        findings.addAll(GroupLagFindings.of(facts).findings());
        if (findings.isEmpty()) {
            findings.add(healthy(facts));
        }
        MemberFindings.standby(facts).ifPresent(findings::add);
        return findings;
    }

    /// Nobody knows of the group.
    ///
    /// @param offsetsRetention how long offsets outlive the last member and the last commit
    public static List<Finding> unknown(String group, EffectiveSetting offsetsRetention) {
        return List.of(
                Finding.of(
                                FindingCode.GROUP_UNKNOWN,
                                List.of(),
                                "there is no group \""
                                        + group
                                        + "\": nobody joined it or committed for it, or it was"
                                        + " deleted, or forgotten by "
                                        + offsetsRetention.text())
                        .withAdvice("this shows the groups there are")
                        .withCommand("weir group list")
                        .withSettings(List.of(offsetsRetention)));
    }

    /// The group's coordinator told nothing.
    ///
    /// @param topic in which the group is written down
    /// @param partition of it; its leader coordinates the group
    /// @param cause for people
    public static List<Finding> coordinatorUnresponsive(String topic, int partition, String cause) {
        return List.of(
                Finding.of(
                                FindingCode.GROUP_COORDINATOR_UNRESPONSIVE,
                                List.of(),
                                "the group's coordinator does not tell: "
                                        + cause
                                        + "; until it does, members are given nothing new, and"
                                        + " commits wait")
                        .withAdvice(
                                "whoever leads "
                                        + topic
                                        + "-"
                                        + partition
                                        + " coordinates the group; this says what is wrong there")
                        .withCommand("weir explain partition " + topic + " " + partition));
    }

    private static Finding healthy(GroupFacts facts) {
        int members = facts.group().members().size();
        var uncommitted = facts.group().partitions();
        uncommitted.removeAll(facts.group().offsets().keySet());
        return Finding.of(
                FindingCode.GROUP_HEALTHY,
                List.of(),
                (members == 1 ? "1 member has " : members + " members have ")
                        + FindingText.partitions(facts.group().owners().size())
                        + (uncommitted.isEmpty()
                                ? ", and the group has read everything"
                                : "; the lag is unknown in "
                                        + FindingText.partitions(uncommitted.size())
                                        + " without a committed offset"));
    }

    private static Finding empty(GroupFacts facts) {
        long nowMs = facts.now().wallMs();
        long idleMs = Math.max(0, nowMs - facts.group().idleSinceMs());
        long remainingMs = Math.max(0, Long.parseLong(facts.offsetsRetention().value()) - idleMs);
        return Finding.of(
                        FindingCode.GROUP_EMPTY,
                        List.of(),
                        "the group has no members, so nobody reads for it; the last one left, or"
                                + " the last commit came, "
                                + FindingText.duration(idleMs)
                                + " ago; its offsets are forgotten in "
                                + FindingText.duration(remainingMs)
                                + " by "
                                + facts.offsetsRetention().text())
                .withAdvice("start a member; it goes on where the group got")
                .withSettings(List.of(facts.offsetsRetention()))
                .withMeasure(Measure.DURATION_MS, remainingMs);
    }
}
