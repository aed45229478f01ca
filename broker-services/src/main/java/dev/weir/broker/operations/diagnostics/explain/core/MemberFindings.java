// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.operations.diagnostics.explain.core.Finding.Measure;
import dev.weir.broker.service.group.core.GroupSnapshot.Member;
import dev.weir.broker.service.group.core.MemberState;
import dev.weir.broker.service.group.core.SubscriptionResolver;
import dev.weir.broker.service.group.core.VisibleGroup;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Diagnoses consumer group members that are disconnected, are delaying a rebalance, subscribe to
/// missing topics, or have no partitions. Each problem yields one finding for all affected members,
/// because a group can have thousands.
final class MemberFindings {

    private MemberFindings() {}

    static Optional<Finding> disconnected(GroupFacts facts) {
        var disconnected = members(facts, member -> !member.isConnected());
        if (disconnected.isEmpty()) {
            return Optional.empty();
        }
        int partitions =
                disconnected.stream().mapToInt(member -> member.state().ownership().size()).sum();
        return Optional.of(
                withRemainingTime(
                        facts,
                        disconnected,
                        Finding.of(
                                        HealthCode.GROUP_MEMBERS_DISCONNECTED,
                                        List.of(),
                                        names(disconnected)
                                                + (disconnected.size() == 1 ? " has" : " have")
                                                + " no connection; "
                                                + DisplayText.partitions(partitions)
                                                + (partitions == 1 ? " is" : " are")
                                                + " reserved for "
                                                + describeRemainingTime(facts, disconnected)
                                                + " and will then be reassigned")
                                .withAdvice(
                                        "restart the disconnected consumers, or wait for the"
                                                + " reassignment")));
    }

    /// Reports partitions whose previous owners have not yet acknowledged their revocation.
    static Optional<Finding> revoking(GroupFacts facts) {
        var revoking =
                members(
                        facts,
                        member -> member.isConnected() && member.state().hasPendingRevocation());
        if (revoking.isEmpty()) {
            return Optional.empty();
        }
        var revokedPartitions =
                revoking.stream()
                        .flatMap(member -> member.state().ownership().entrySet().stream())
                        .filter(grant -> !grant.getValue().isAssigned())
                        .flatMap(
                                grant ->
                                        facts
                                                .image()
                                                .topics()
                                                .topic(grant.getKey().topicId())
                                                .map(
                                                        topic ->
                                                                facts.visibility()
                                                                        .partitionName(
                                                                                topic.name(),
                                                                                grant.getKey()
                                                                                        .partition()))
                                                .stream())
                        .distinct()
                        .sorted()
                        .toList();
        return Optional.of(
                withRemainingTime(
                        facts,
                        revoking,
                        Finding.of(
                                        HealthCode.GROUP_PARTITIONS_REVOKING,
                                        List.of(),
                                        DisplayText.abbreviatedList(revokedPartitions)
                                                + (revokedPartitions.size() == 1 ? " is" : " are")
                                                + " being reassigned and will not be consumed until"
                                                + " "
                                                + names(revoking)
                                                + (revoking.size() == 1
                                                        ? " acknowledges"
                                                        : " acknowledge")
                                                + " the revocation; a member that has not done so"
                                                + " within "
                                                + describeRemainingTime(facts, revoking)
                                                + " is removed from the group")
                                .withAdvice(
                                        "wait; if this happens often, make the consumers process"
                                                + " fewer records per poll")));
    }

    static Optional<Finding> withoutTopics(GroupFacts facts) {
        var topics = new SubscriptionResolver(facts.image().topics());
        var isVisible = facts.visibility().topics();
        var missing = new TreeSet<String>();
        var subscribers = new ArrayList<Member>();
        for (var member :
                VisibleGroup.of(facts.group(), facts.image(), isVisible).group().members()) {
            var names = topics.missing(member.state().subscription(), isVisible);
            if (!names.isEmpty()) {
                missing.addAll(names);
                subscribers.add(member);
            }
        }
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(
                                HealthCode.GROUP_TOPICS_MISSING,
                                List.of(),
                                "no topic matches "
                                        + DisplayText.abbreviatedList(
                                                missing.stream().map(t -> "\"" + t + "\"").toList())
                                        + ", to which "
                                        + names(subscribers)
                                        + (subscribers.size() == 1 ? " subscribes" : " subscribe"))
                        .withAdvice(
                                "correct the subscription, or create the topic, which is then"
                                        + " assigned immediately"));
    }

    /// Reports members without partitions. Skipped during a rebalance, because they may be about to
    /// receive some.
    static Optional<Finding> standby(GroupFacts facts) {
        var topics = new SubscriptionResolver(facts.image().topics());
        var idle =
                members(
                        facts,
                        member ->
                                member.isConnected()
                                        && member.state().ownership().isEmpty()
                                        && topics.resolve(member.state().subscription()).stream()
                                                .map(TopicImage::name)
                                                .anyMatch(facts.visibility().topics()));
        if (idle.isEmpty() || facts.group().isReconciling()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(
                                HealthCode.GROUP_MEMBERS_STANDBY,
                                List.of(),
                                names(idle)
                                        + (idle.size() == 1 ? " has" : " have")
                                        + " no partitions: "
                                        + facts.group().members().size()
                                        + " members share "
                                        + DisplayText.partitions(facts.group().subscribed().size())
                                        + ", and each partition has only one consumer")
                        .withAdvice(
                                "no action is needed, because idle members take over when another"
                                        + " member leaves; to use them now, add partitions to the"
                                        + " topic"));
    }

    private static List<Member> members(GroupFacts facts, Predicate<Member> filter) {
        return facts.group().members().stream().filter(filter).toList();
    }

    private static String names(List<Member> members) {
        return (members.size() == 1 ? "member " : "members ")
                + DisplayText.abbreviatedList(
                        members.stream().map(member -> name(member.state())).toList());
    }

    /// Returns a member's display name. It starts with the instance ID or client ID, which
    /// operators recognize more easily than the generated member ID.
    static String name(MemberState member) {
        var label = member.isStatic() ? member.instanceId() : member.clientId();
        return label.isEmpty() ? member.memberId() : label + " (" + member.memberId() + ")";
    }

    private static Finding withRemainingTime(
            GroupFacts facts, List<Member> members, Finding finding) {
        return finding.withMeasure(Measure.DURATION_MS, maxRemainingMs(facts, members));
    }

    private static String describeRemainingTime(GroupFacts facts, List<Member> members) {
        return (members.size() == 1 ? "" : "at most ")
                + DisplayText.duration(maxRemainingMs(facts, members));
    }

    private static long maxRemainingMs(GroupFacts facts, List<Member> members) {
        return members.stream()
                .mapToLong(member -> Math.max(0, member.removedAtMs() - facts.now().nowMs()))
                .max()
                .orElse(0);
    }
}
