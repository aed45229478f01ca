// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.service.group.core.PendingOffset;
import dev.weir.common.text.DisplayText;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Diagnoses why a consumer group is not consuming, is lagging or is still rebalancing, for `weir
/// explain group`.
public final class GroupFindings {

    /// Offsets are pending for a moment in every transaction, which is not worth a finding.
    private static final long PENDING_THRESHOLD_MS = 2_000;

    private GroupFindings() {}

    /// Returns the findings for a group, most important first. The list is never empty.
    public static List<Finding> of(GroupFacts facts) {
        var findings = new ArrayList<Finding>();
        if (facts.group().members().isEmpty()) {
            findings.add(empty(facts));
        }
        MemberFindings.disconnected(facts).ifPresent(findings::add);
        MemberFindings.revoking(facts).ifPresent(findings::add);
        MemberFindings.withoutTopics(facts).ifPresent(findings::add);
        pendingOffsets(facts).ifPresent(findings::add);
        var lag = GroupLagFindings.of(facts);
        findings.addAll(lag.findings());
        if (findings.isEmpty()) {
            findings.add(healthy(facts));
        }
        lag.transactionFinding().ifPresent(findings::add);
        MemberFindings.standby(facts).ifPresent(findings::add);
        return findings;
    }

    /// Returns the finding for a group that does not exist.
    ///
    /// @param offsetsRetention how long offsets are retained after the last member has left and the
    ///   last commit was made
    public static List<Finding> unknown(String group, EffectiveSetting offsetsRetention) {
        return List.of(
                Finding.of(
                                HealthCode.GROUP_UNKNOWN,
                                List.of(),
                                "there is no group \""
                                        + group
                                        + "\": it never had members or commits, was deleted, or"
                                        + " expired under "
                                        + offsetsRetention.text())
                        .withAdvice("list the existing groups")
                        .withCommand("weir group list")
                        .withSettings(List.of(offsetsRetention)));
    }

    /// Returns the finding for a group whose coordinator did not respond.
    ///
    /// @param topic the topic that stores the group's state
    /// @param partition the partition of that topic whose leader is the coordinator
    /// @param cause a human-readable reason
    public static List<Finding> coordinatorUnresponsive(String topic, int partition, String cause) {
        return List.of(
                Finding.of(
                                HealthCode.GROUP_COORDINATOR_UNRESPONSIVE,
                                List.of(),
                                "the group's coordinator is not responding: "
                                        + cause
                                        + "; until it does, members get no new assignments and"
                                        + " commits are delayed")
                        .withAdvice(
                                "the coordinator is the leader of "
                                        + topic
                                        + "-"
                                        + partition
                                        + "; check that partition")
                        .withCommand(
                                DisplayText.command("weir explain partition", topic)
                                        + " "
                                        + partition));
    }

    private static Finding healthy(GroupFacts facts) {
        int members = facts.group().members().size();
        var uncommitted = facts.group().partitions();
        boolean hasHidden =
                uncommitted.removeIf(id -> facts.visibility().hides(facts.image(), id.topicId()));
        uncommitted.removeAll(facts.group().offsets().keySet());
        return Finding.of(
                HealthCode.GROUP_HEALTHY,
                List.of(),
                (members == 1 ? "1 member owns " : members + " members own ")
                        + DisplayText.partitions(facts.group().owners().size())
                        + (uncommitted.isEmpty()
                                ? ", and the group has no "
                                        + (facts.fullyRead().isEmpty() ? "lag" : "unread records")
                                : "; the lag is unknown in "
                                        + DisplayText.partitions(uncommitted.size())
                                        + " without a committed offset")
                        + (hasHidden ? " (hidden topics were not checked)" : ""));
    }

    /// Reports the transaction whose offsets have been pending for the longest time.
    private static Optional<Finding> pendingOffsets(GroupFacts facts) {
        var all = new TreeMap<String, PendingOffset>();
        facts.group()
                .pendingOffsets()
                .forEach(
                        (id, each) ->
                                GroupLagFindings.name(facts, id)
                                        .ifPresent(name -> all.put(name, each)));
        var oldest =
                all.values().stream()
                        .min(Comparator.comparingLong(each -> each.offset().committedAtMs()));
        long ageMs =
                oldest.map(each -> facts.now().wallMs() - each.offset().committedAtMs()).orElse(0L);
        if (ageMs < PENDING_THRESHOLD_MS) {
            return Optional.empty();
        }
        long producerId = oldest.orElseThrow().producerId();
        all.values().removeIf(each -> each.producerId() != producerId);
        return Optional.of(
                Finding.of(
                                HealthCode.GROUP_OFFSETS_PENDING,
                                List.of(),
                                "an open transaction of producer "
                                        + producerId
                                        + " has had offsets for "
                                        + DisplayText.abbreviatedList(List.copyOf(all.keySet()))
                                        + " for "
                                        + DisplayText.duration(ageMs)
                                        + "; until it ends, they are not committed and no other"
                                        + " consumer can start there")
                        .withAdvice(
                                "wait for the transaction's commit or timeout, or find the"
                                        + " transactional id of this producer and abort it")
                        .withCommand("weir transaction list")
                        .withMeasure(Measure.DURATION_MS, ageMs));
    }

    private static Finding empty(GroupFacts facts) {
        long nowMs = facts.now().wallMs();
        long idleMs = Math.max(0, nowMs - facts.group().idleSinceMs());
        long remainingMs = Math.max(0, Long.parseLong(facts.offsetsRetention().value()) - idleMs);
        return Finding.of(
                        HealthCode.GROUP_EMPTY,
                        List.of(),
                        "the group has no members, so it is not consuming; its last member left or"
                                + " its last commit was made "
                                + DisplayText.duration(idleMs)
                                + " ago; its offsets expire in "
                                + DisplayText.duration(remainingMs)
                                + " under "
                                + facts.offsetsRetention().text())
                .withAdvice("start a consumer; it will resume at the committed offsets")
                .withSettings(List.of(facts.offsetsRetention()))
                .withMeasure(Measure.DURATION_MS, remainingMs);
    }
}
