// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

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

/// Who wants each topic, the least loaded first, while partitions are handed out.
///
/// Topics that the same members want share one order, so that the cost of a hand-out grows with the
/// number of different subscriptions, of which there is mostly one, and not with that of topics.
final class MemberLoadIndex {

    private final Map<UUID, SortedSet<AssignmentCandidate>> byTopic = new HashMap<>();
    private final Map<String, List<SortedSet<AssignmentCandidate>>> byMember = new HashMap<>();

    /// @param candidates those with the same subscription share one list of topics
    MemberLoadIndex(List<AssignmentCandidate> candidates) {
        var bySubscription = new IdentityHashMap<List<TopicImage>, List<AssignmentCandidate>>();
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
        var orders = new HashMap<BitSet, SortedSet<AssignmentCandidate>>();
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

    private SortedSet<AssignmentCandidate> order(
            BitSet subscriptionBits,
            List<List<TopicImage>> subscriptions,
            Map<List<TopicImage>, List<AssignmentCandidate>> bySubscription) {
        SortedSet<AssignmentCandidate> order = new TreeSet<>();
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

    /// Those who want a topic, the least loaded first; never empty for a topic that anybody wants.
    SortedSet<AssignmentCandidate> subscribers(UUID topicId) {
        return byTopic.getOrDefault(topicId, new TreeSet<>());
    }

    void assign(AssignmentCandidate candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.target.add(partition));
    }

    void unassign(AssignmentCandidate candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.target.remove(partition));
    }

    private void reorder(AssignmentCandidate candidate, Runnable change) {
        var orders = byMember.getOrDefault(candidate.memberId, List.of());
        orders.forEach(order -> order.remove(candidate));
        change.run();
        orders.forEach(order -> order.add(candidate));
    }
}
