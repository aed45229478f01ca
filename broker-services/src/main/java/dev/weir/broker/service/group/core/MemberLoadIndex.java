// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// Keeps the subscribers of each topic sorted by their number of assigned partitions, so that the
/// assignor can find the least loaded member quickly.
///
/// Topics with the same subscribers share one sorted set. The cost of assigning a partition
/// therefore grows with the number of distinct subscriptions, usually one, and not with the number
/// of topics.
final class MemberLoadIndex {

    private final Map<UUID, SortedSet<MemberAssignmentDraft>> byTopic = new HashMap<>();
    private final Map<String, List<SortedSet<MemberAssignmentDraft>>> byMember = new HashMap<>();

    /// @param candidates members with the same subscription must share the same list instance of
    ///   topics
    MemberLoadIndex(List<MemberAssignmentDraft> candidates) {
        var bySubscription = new IdentityHashMap<List<TopicImage>, List<MemberAssignmentDraft>>();
        var subscriptions = new ArrayList<List<TopicImage>>();
        for (var candidate : candidates) {
            byMember.put(candidate.memberId, new ArrayList<>());
            bySubscription
                    .computeIfAbsent(
                            candidate.topics,
                            topics -> {
                                subscriptions.add(topics);
                                return new ArrayList<>();
                            })
                    .add(candidate);
        }
        var subscriptionsByTopic = new HashMap<UUID, BitSet>();
        for (int i = 0; i < subscriptions.size(); i++) {
            for (var topic : subscriptions.get(i)) {
                subscriptionsByTopic.computeIfAbsent(topic.topicId(), _ -> new BitSet()).set(i);
            }
        }
        var orders = new HashMap<BitSet, SortedSet<MemberAssignmentDraft>>();
        subscriptionsByTopic.forEach(
                (topicId, subscriptionBits) ->
                        byTopic.put(
                                topicId,
                                orders.computeIfAbsent(
                                        subscriptionBits,
                                        _ ->
                                                order(
                                                        subscriptionBits,
                                                        subscriptions,
                                                        bySubscription))));
    }

    private SortedSet<MemberAssignmentDraft> order(
            BitSet subscriptionBits,
            List<List<TopicImage>> subscriptions,
            Map<List<TopicImage>, List<MemberAssignmentDraft>> bySubscription) {
        SortedSet<MemberAssignmentDraft> order = new TreeSet<>();
        subscriptionBits.stream()
                .mapToObj(subscriptions::get)
                .flatMap(topics -> bySubscription.getOrDefault(topics, List.of()).stream())
                .forEach(
                        candidate -> {
                            order.add(candidate);
                            byMember.getOrDefault(candidate.memberId, List.of()).add(order);
                        });
        return order;
    }

    /// Returns the subscribers of a topic, least loaded first.
    SortedSet<MemberAssignmentDraft> subscribers(UUID topicId) {
        return byTopic.getOrDefault(topicId, new TreeSet<>());
    }

    void assign(MemberAssignmentDraft candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.target.add(partition));
    }

    void unassign(MemberAssignmentDraft candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.target.remove(partition));
    }

    private void reorder(MemberAssignmentDraft candidate, Runnable change) {
        var orders = byMember.getOrDefault(candidate.memberId, List.of());
        orders.forEach(order -> order.remove(candidate));
        change.run();
        orders.forEach(order -> order.add(candidate));
    }
}
