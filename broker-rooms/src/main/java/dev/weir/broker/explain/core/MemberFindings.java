// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.explain.core.Finding.Measure;
import dev.weir.broker.group.core.GroupSnapshot.Member;
import dev.weir.broker.group.core.MemberState;
import dev.weir.broker.group.core.SubscribedTopics;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/// What is with a group's members. One finding for all of a kind: there may be a thousand.
final class MemberFindings {

    private MemberFindings() {}

    static Optional<Finding> away(GroupFacts facts) {
        var away = members(facts, member -> !member.isConnected());
        if (away.isEmpty()) {
            return Optional.empty();
        }
        int partitions = away.stream().mapToInt(member -> member.state().grants().size()).sum();
        return Optional.of(
                until(
                        facts,
                        away,
                        Finding.of(
                                        FindingCode.GROUP_MEMBERS_DISCONNECTED,
                                        List.of(),
                                        names(away)
                                                + (away.size() == 1 ? " has" : " have")
                                                + " no connection; "
                                                + Words.partitions(partitions)
                                                + (partitions == 1 ? " waits" : " wait")
                                                + " for "
                                                + atMost(facts, away)
                                                + ", then others get what is left")
                                .advising("start them again, or wait")));
    }

    /// Partitions whose readers have yet to say that they stopped.
    static Optional<Finding> holding(GroupFacts facts) {
        var holding =
                members(facts, member -> member.isConnected() && member.state().isLettingGo());
        if (holding.isEmpty()) {
            return Optional.empty();
        }
        var held =
                holding.stream()
                        .flatMap(member -> member.state().grants().entrySet().stream())
                        .filter(grant -> !grant.getValue().isAssigned())
                        .flatMap(grant -> GroupProgress.name(facts, grant.getKey()).stream())
                        .sorted()
                        .toList();
        return Optional.of(
                until(
                        facts,
                        holding,
                        Finding.of(
                                        FindingCode.GROUP_PARTITIONS_REVOKING,
                                        List.of(),
                                        Words.some(held)
                                                + (held.size() == 1 ? " is" : " are")
                                                + " on the way to other members, and nobody reads"
                                                + " there until "
                                                + names(holding)
                                                + (holding.size() == 1 ? " says" : " say")
                                                + " to have stopped; who does not within "
                                                + atMost(facts, holding)
                                                + " is removed")
                                .advising(
                                        "wait; if it happens often, have members handle fewer"
                                                + " records at a time")));
    }

    static Optional<Finding> withoutTopics(GroupFacts facts) {
        var topics = new SubscribedTopics(facts.image().topics());
        var missing = new TreeSet<String>();
        var wanting =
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
                                        + Words.some(
                                                missing.stream().map(t -> "\"" + t + "\"").toList())
                                        + ", to which "
                                        + names(wanting)
                                        + (wanting.size() == 1 ? " subscribes" : " subscribe"))
                        .advising(
                                "create the topic, and members get it at once; or correct what they"
                                        + " subscribe to"));
    }

    /// Nobody stands by while partitions are on their way: they may be for him.
    static Optional<Finding> standingBy(GroupFacts facts) {
        var topics = new SubscribedTopics(facts.image().topics());
        var idle =
                members(
                        facts,
                        member ->
                                member.isConnected()
                                        && member.state().grants().isEmpty()
                                        && !topics.of(member.state().subscription()).isEmpty());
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
                                        + Words.partitions(facts.group().subscribed().size())
                                        + ", and each partition has one reader")
                        .advising(
                                "leave it so, and they take over when another goes; or add"
                                        + " partitions to the topic"));
    }

    private static List<Member> members(GroupFacts facts, Predicate<Member> which) {
        return facts.group().members().stream().filter(which).toList();
    }

    private static String names(List<Member> members) {
        return (members.size() == 1 ? "member " : "members ")
                + Words.some(members.stream().map(member -> name(member.state())).toList());
    }

    /// People know their own names better than the coordinator's.
    static String name(MemberState member) {
        var own = member.isStatic() ? member.instanceId() : member.clientId();
        return own.isEmpty() ? member.memberId() : own + " (" + member.memberId() + ")";
    }

    private static Finding until(GroupFacts facts, List<Member> members, Finding finding) {
        return finding.measuring(Measure.DURATION_MS, longestMs(facts, members));
    }

    private static String atMost(GroupFacts facts, List<Member> members) {
        return (members.size() == 1 ? "" : "at most ") + Words.time(longestMs(facts, members));
    }

    private static long longestMs(GroupFacts facts, List<Member> members) {
        return members.stream()
                .mapToLong(member -> Math.max(0, member.removedAtMs() - facts.now().nowMs()))
                .max()
                .orElse(0);
    }
}
