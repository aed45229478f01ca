// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/// Computes a consumer group's target assignment of partitions to members. It is deterministic: the
/// same members and metadata give the same result.
///
/// Every subscribed partition is assigned. With `STICKY`, `UNIFORM` and `RACK`, no member has two
/// or more partitions more than another member that could take one of them.
final class TargetAssignmentBuilder {

    private final ClusterImage image;
    private final List<MemberAssignmentDraft> candidates = new ArrayList<>();
    private final SortedSet<TopicImage> topics =
            new TreeSet<>(Comparator.comparing(TopicImage::name));
    private final MemberLoadIndex loadIndex;

    private TargetAssignmentBuilder(
            ClusterImage image,
            Collection<MemberState> members,
            Function<MemberState, Predicate<String>> mayMatch) {
        this.image = image;
        var subscribed = new SubscriptionResolver(image.topics());
        var bySubscription = new HashMap<List<Object>, List<TopicImage>>();
        for (var member : members) {
            var subscription = member.subscription();
            var subscribedTopics =
                    bySubscription.computeIfAbsent(
                            List.of(subscription.topics(), subscription.pattern()),
                            _ -> subscribed.resolve(subscription));
            if (!subscription.pattern().isEmpty()) {
                var isAllowed =
                        mayMatch.apply(member).or(name -> subscription.topics().contains(name));
                var allowed =
                        subscribedTopics.stream()
                                .filter(each -> isAllowed.test(each.name()))
                                .toList();
                // Members with the same topics should share one list; see MemberLoadIndex.
                subscribedTopics =
                        allowed.size() < subscribedTopics.size() ? allowed : subscribedTopics;
            }
            candidates.add(
                    new MemberAssignmentDraft(
                            member.memberId(),
                            subscription.rack(),
                            subscribedTopics,
                            member.assigned()));
            topics.addAll(subscribedTopics);
        }
        this.loadIndex = new MemberLoadIndex(candidates);
    }

    /// Returns the target assignment, by member id.
    ///
    /// @param mayMatch tests the names of the topics that a member's pattern matches
    static Map<String, SortedSet<TopicIdPartition>> build(
            ClusterImage image,
            Collection<MemberState> members,
            Function<MemberState, Predicate<String>> mayMatch) {
        if (members.isEmpty()) {
            return Map.of();
        }
        var builder = new TargetAssignmentBuilder(image, members, mayMatch);
        builder.assign(selectAssignor(members));
        var result = new TreeMap<String, SortedSet<TopicIdPartition>>();
        for (var candidate : builder.candidates) {
            result.put(candidate.memberId, candidate.target);
        }
        return result;
    }

    /// Returns the strategy that most members prefer. A tie goes to the one declared first in
    /// [AssignmentStrategy].
    static AssignmentStrategy selectAssignor(Collection<MemberState> members) {
        var votes = new EnumMap<AssignmentStrategy, Integer>(AssignmentStrategy.class);
        for (var member : members) {
            votes.merge(member.subscription().assignor(), 1, Integer::sum);
        }
        var winner = AssignmentStrategy.STICKY;
        for (var assignor : AssignmentStrategy.values()) {
            if (votes.getOrDefault(assignor, 0) > votes.getOrDefault(winner, 0)) {
                winner = assignor;
            }
        }
        return winner;
    }

    private void assign(AssignmentStrategy assignor) {
        switch (assignor) {
            case STICKY -> {
                retainCurrent((_, _) -> true);
                assignRemaining();
                balance();
            }
            case UNIFORM -> {
                assignRemaining();
                balance();
            }
            case RANGE -> topics.forEach(this::assignRanges);
            case RACK -> {
                retainCurrent(this::isInSameRack);
                assignRemainingByRack();
                assignRemaining();
                balance();
            }
        }
    }

    private interface RetainPredicate {
        boolean test(MemberAssignmentDraft candidate, TopicIdPartition partition);
    }

    /// Lets members keep their current partitions if they still subscribe to them and `predicate`
    /// holds.
    private void retainCurrent(RetainPredicate predicate) {
        for (var candidate : candidates) {
            for (var partition : candidate.current) {
                boolean isSubscribed =
                        image.topics().partition(partition).isPresent()
                                && loadIndex.subscribers(partition.topicId()).contains(candidate);
                if (isSubscribed && predicate.test(candidate, partition)) {
                    loadIndex.assign(candidate, partition);
                }
            }
        }
    }

    /// Gives each unassigned partition to its least loaded subscriber.
    private void assignRemaining() {
        var assigned = assignedPartitions();
        for (var topic : topics) {
            for (var partition : partitions(topic)) {
                if (!assigned.contains(partition)) {
                    loadIndex.assign(loadIndex.subscribers(topic.topicId()).first(), partition);
                }
            }
        }
    }

    /// Gives each unassigned partition to the least loaded subscriber that shares a rack with one
    /// of its replicas and is below the fair share, if there is one.
    private void assignRemainingByRack() {
        var assigned = assignedPartitions();
        int partitionCount = topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
        int fairShare = Math.ceilDiv(partitionCount, candidates.size());
        for (var topic : topics) {
            for (var partition : partitions(topic)) {
                if (!assigned.contains(partition)) {
                    loadIndex.subscribers(topic.topicId()).stream()
                            .takeWhile(candidate -> candidate.load() < fairShare)
                            .filter(candidate -> isInSameRack(candidate, partition))
                            .findFirst()
                            .ifPresent(candidate -> loadIndex.assign(candidate, partition));
                }
            }
        }
    }

    /// Moves partitions to members that have at least two fewer, until no such move remains. Each
    /// move reduces the sum of the squared loads, so the loop terminates.
    private void balance() {
        boolean isMoved = true;
        while (isMoved) {
            isMoved = false;
            for (var candidate : candidates) {
                for (var partition : List.copyOf(candidate.target.reversed())) {
                    var leastLoaded = loadIndex.subscribers(partition.topicId()).first();
                    if (candidate.load() - leastLoaded.load() >= 2) {
                        loadIndex.unassign(candidate, partition);
                        loadIndex.assign(leastLoaded, partition);
                        isMoved = true;
                    }
                }
            }
        }
    }

    /// Assigns contiguous ranges. If the partitions do not divide evenly, the first members get one
    /// more.
    private void assignRanges(TopicImage topic) {
        var subscribers = new ArrayList<>(loadIndex.subscribers(topic.topicId()));
        subscribers.sort(Comparator.comparing(candidate -> candidate.memberId));
        int count = topic.partitions().size();
        int next = 0;
        for (int i = 0; i < subscribers.size(); i++) {
            int share = count / subscribers.size() + (i < count % subscribers.size() ? 1 : 0);
            for (int end = next + share; next < end; next++) {
                loadIndex.assign(subscribers.get(i), new TopicIdPartition(topic.topicId(), next));
            }
        }
    }

    private Set<TopicIdPartition> assignedPartitions() {
        var assigned = new HashSet<TopicIdPartition>();
        candidates.forEach(candidate -> assigned.addAll(candidate.target));
        return assigned;
    }

    private boolean isInSameRack(MemberAssignmentDraft candidate, TopicIdPartition partition) {
        return !candidate.rack.isEmpty()
                && image.topics()
                        .partition(partition)
                        .filter(
                                state ->
                                        state.replicas().stream()
                                                .flatMap(
                                                        node ->
                                                                image
                                                                        .brokers()
                                                                        .broker(node)
                                                                        .stream())
                                                .anyMatch(
                                                        broker ->
                                                                broker.registration()
                                                                        .rack()
                                                                        .equals(
                                                                                Optional.of(
                                                                                        candidate
                                                                                                .rack))))
                        .isPresent();
    }

    private static List<TopicIdPartition> partitions(TopicImage topic) {
        var partitions = new ArrayList<TopicIdPartition>(topic.partitions().size());
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            partitions.add(new TopicIdPartition(topic.topicId(), partition));
        }
        return partitions;
    }
}
