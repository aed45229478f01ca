// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.broker.group.core.GroupSnapshot.Member;
import dev.weir.broker.group.core.MemberState;
import dev.weir.broker.group.core.SubscriptionResolver;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/// What is with a group's members. One finding for all of a kind: there may be a thousand.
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
                                        FindingCode.GROUP_MEMBERS_DISCONNECTED,
                                        List.of(),
                                        names(disconnected)
                                                + (disconnected.size() == 1 ? " has" : " have")
                                                + " no connection; "
                                                + FindingText.partitions(partitions)
                                                + (partitions == 1 ? " waits" : " wait")
                                                + " for "
                                                + describeRemainingTime(facts, disconnected)
                                                + ", then others get what is left")
                                .withAdvice("start them again, or wait")));
    }

    /// Partitions whose readers have yet to say that they stopped.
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
                        .flatMap(grant -> GroupLagFindings.name(facts, grant.getKey()).stream())
                        .sorted()
                        .toList();
        return Optional.of(
                withRemainingTime(
                        facts,
                        revoking,
                        Finding.of(
                                        FindingCode.GROUP_PARTITIONS_REVOKING,
                                        List.of(),
                                        FindingText.abbreviatedList(revokedPartitions)
                                                + (revokedPartitions.size() == 1 ? " is" : " are")
                                                + " on the way to other members, and nobody reads"
                                                + " there until "
                                                + names(revoking)
                                                + (revoking.size() == 1 ? " says" : " say")
                                                + " to have stopped; who does not within "
                                                + describeRemainingTime(facts, revoking)
                                                + " is removed")
                                .withAdvice(
                                        "wait; if it happens often, have members handle fewer"
                                                + " records at a time")));
    }

    static Optional<Finding> withoutTopics(GroupFacts facts) {
        var topics = new SubscriptionResolver(facts.image().topics());
        var missing = new TreeSet<String>();
        var subscribers =
                members(
                        facts,
                        member -> missing.addAll(topics.missing(member.state().subscription())));
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(
                                FindingCode.GROUP_TOPICS_MISSING,
                                List.of(),
                                "no topic matches "
                                        + FindingText.abbreviatedList(
                                                missing.stream().map(t -> "\"" + t + "\"").toList())
                                        + ", to which "
                                        + names(subscribers)
                                        + (subscribers.size() == 1 ? " subscribes" : " subscribe"))
                        .withAdvice(
                                "create the topic, and members get it at once; or correct what they"
                                        + " subscribe to"));
    }

    /// Nobody stands by while partitions are on their way: they may be for him.
    static Optional<Finding> standby(GroupFacts facts) {
        var topics = new SubscriptionResolver(facts.image().topics());
        var idle =
                members(
                        facts,
                        member ->
                                member.isConnected()
                                        && member.state().ownership().isEmpty()
                                        && !topics.resolve(member.state().subscription())
                                                .isEmpty());
        if (idle.isEmpty() || facts.group().isReconciling()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(
                                FindingCode.GROUP_MEMBERS_STANDBY,
                                List.of(),
                                names(idle)
                                        + (idle.size() == 1 ? " has" : " have")
                                        + " nothing to read: "
                                        + facts.group().members().size()
                                        + " members share "
                                        + FindingText.partitions(facts.group().subscribed().size())
                                        + ", and each partition has one reader")
                        .withAdvice(
                                "leave it so, and they take over when another goes; or add"
                                        + " partitions to the topic"));
    }

    private static List<Member> members(GroupFacts facts, Predicate<Member> filter) {
        return facts.group().members().stream().filter(filter).toList();
    }

    private static String names(List<Member> members) {
        return (members.size() == 1 ? "member " : "members ")
                + FindingText.abbreviatedList(
                        members.stream().map(member -> name(member.state())).toList());
    }

    /// People know their own names better than the coordinator's.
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
                + FindingText.duration(maxRemainingMs(facts, members));
    }

    private static long maxRemainingMs(GroupFacts facts, List<Member> members) {
        return members.stream()
                .mapToLong(member -> Math.max(0, member.removedAtMs() - facts.now().nowMs()))
                .max()
                .orElse(0);
    }
}
