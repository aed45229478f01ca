// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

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

/// Spreads partitions over members. The same members in the same metadata give the same result.
///
/// Every partition that anybody wants is somebody's. With `STICKY`, `UNIFORM` and `RACK` no member
/// has two more than another that could have one of them.
final class Assignments {

    private final ClusterImage image;
    private final List<Candidate> candidates = new ArrayList<>();
    private final SortedSet<TopicImage> topics =
            new TreeSet<>(Comparator.comparing(TopicImage::name));
    private final Loads loads;

    private Assignments(ClusterImage image, Collection<MemberState> members) {
        this.image = image;
        var subscribed = new SubscribedTopics(image.topics());
        var bySubscription = new HashMap<List<Object>, List<TopicImage>>();
        for (var member : members) {
            var subscription = member.subscription();
            var wanted =
                    bySubscription.computeIfAbsent(
                            List.of(subscription.topics(), subscription.pattern()),
                            _ -> subscribed.of(subscription));
            candidates.add(
                    new Candidate(
                            member.memberId(), subscription.rack(), wanted, member.assigned()));
            topics.addAll(wanted);
        }
        this.loads = new Loads(candidates);
    }

    /// Who should have what, by member id.
    static Map<String, SortedSet<TopicIdPartition>> of(
            ClusterImage image, Collection<MemberState> members) {
        if (members.isEmpty()) {
            return Map.of();
        }
        var assignments = new Assignments(image, members);
        assignments.spread(vote(members));
        var result = new TreeMap<String, SortedSet<TopicIdPartition>>();
        for (var candidate : assignments.candidates) {
            result.put(candidate.memberId, candidate.gets);
        }
        return result;
    }

    /// What most members ask for; of equals the first in the order of [Assignor].
    static Assignor vote(Collection<MemberState> members) {
        var votes = new EnumMap<Assignor, Integer>(Assignor.class);
        for (var member : members) {
            votes.merge(member.subscription().assignor(), 1, Integer::sum);
        }
        var winner = Assignor.STICKY;
        for (var assignor : Assignor.values()) {
            if (votes.getOrDefault(assignor, 0) > votes.getOrDefault(winner, 0)) {
                winner = assignor;
            }
        }
        return winner;
    }

    private void spread(Assignor assignor) {
        switch (assignor) {
            case STICKY -> {
                keep((_, _) -> true);
                handOut();
                level();
            }
            case UNIFORM -> {
                handOut();
                level();
            }
            case RANGE -> topics.forEach(this::inRanges);
            case RACK -> {
                keep(this::isNear);
                handOutNearby();
                handOut();
                level();
            }
        }
    }

    private interface Rule {
        boolean holds(Candidate candidate, TopicIdPartition partition);
    }

    /// Members keep what they have and still want.
    private void keep(Rule rule) {
        for (var candidate : candidates) {
            for (var partition : candidate.had) {
                boolean isWanted =
                        image.topics().partition(partition).isPresent()
                                && loads.wanting(partition.topicId()).contains(candidate);
                if (isWanted && rule.holds(candidate, partition)) {
                    loads.give(candidate, partition);
                }
            }
        }
    }

    /// What nobody has goes to who has least.
    private void handOut() {
        var taken = taken();
        for (var topic : topics) {
            for (var partition : partitions(topic)) {
                if (!taken.contains(partition)) {
                    loads.give(loads.wanting(topic.topicId()).first(), partition);
                }
            }
        }
    }

    /// What nobody has goes to who has least of those near it, while they have not more than others
    /// will.
    private void handOutNearby() {
        var taken = taken();
        int all = topics.stream().mapToInt(topic -> topic.partitions().size()).sum();
        int fairShare = Math.ceilDiv(all, candidates.size());
        for (var topic : topics) {
            for (var partition : partitions(topic)) {
                if (!taken.contains(partition)) {
                    loads.wanting(topic.topicId()).stream()
                            .takeWhile(candidate -> candidate.load() < fairShare)
                            .filter(candidate -> isNear(candidate, partition))
                            .findFirst()
                            .ifPresent(candidate -> loads.give(candidate, partition));
                }
            }
        }
    }

    /// Moves partitions to members that have at least two fewer, until there are none. Each move
    /// makes the sum of the squared loads smaller, so it ends.
    private void level() {
        boolean isMoved = true;
        while (isMoved) {
            isMoved = false;
            for (var candidate : candidates) {
                for (var partition : List.copyOf(candidate.gets.reversed())) {
                    var least = loads.wanting(partition.topicId()).first();
                    if (candidate.load() - least.load() >= 2) {
                        loads.take(candidate, partition);
                        loads.give(least, partition);
                        isMoved = true;
                    }
                }
            }
        }
    }

    /// The first members have one partition more where the division leaves a rest.
    private void inRanges(TopicImage topic) {
        var wanting = new ArrayList<>(loads.wanting(topic.topicId()));
        wanting.sort(Comparator.comparing(candidate -> candidate.memberId));
        int count = topic.partitions().size();
        int next = 0;
        for (int i = 0; i < wanting.size(); i++) {
            int share = count / wanting.size() + (i < count % wanting.size() ? 1 : 0);
            for (int end = next + share; next < end; next++) {
                loads.give(wanting.get(i), new TopicIdPartition(topic.topicId(), next));
            }
        }
    }

    private Set<TopicIdPartition> taken() {
        var taken = new HashSet<TopicIdPartition>();
        candidates.forEach(candidate -> taken.addAll(candidate.gets));
        return taken;
    }

    private boolean isNear(Candidate candidate, TopicIdPartition partition) {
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
