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
final class Loads {

    private final Map<UUID, SortedSet<Candidate>> byTopic = new HashMap<>();
    private final Map<String, List<SortedSet<Candidate>>> byMember = new HashMap<>();

    /// @param candidates those with the same subscription share one list of topics
    Loads(List<Candidate> candidates) {
        var bySubscription = new IdentityHashMap<List<TopicImage>, List<Candidate>>();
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
        var wantedBy = new HashMap<UUID, BitSet>();
        for (int i = 0; i < subscriptions.size(); i++) {
            for (var topic : subscriptions.get(i)) {
                wantedBy.computeIfAbsent(topic.topicId(), _ -> new BitSet()).set(i);
            }
        }
        var orders = new HashMap<BitSet, SortedSet<Candidate>>();
        wantedBy.forEach(
                (topicId, wanting) ->
                        byTopic.put(
                                topicId,
                                orders.computeIfAbsent(
                                        wanting,
                                        _ -> order(wanting, subscriptions, bySubscription))));
    }

    private SortedSet<Candidate> order(
            BitSet wanting,
            List<List<TopicImage>> subscriptions,
            Map<List<TopicImage>, List<Candidate>> bySubscription) {
        SortedSet<Candidate> order = new TreeSet<>();
        wanting.stream()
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
    SortedSet<Candidate> wanting(UUID topicId) {
        return byTopic.getOrDefault(topicId, new TreeSet<>());
    }

    void give(Candidate candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.gets.add(partition));
    }

    void take(Candidate candidate, TopicIdPartition partition) {
        reorder(candidate, () -> candidate.gets.remove(partition));
    }

    private void reorder(Candidate candidate, Runnable change) {
        var orders = byMember.getOrDefault(candidate.memberId, List.of());
        orders.forEach(order -> order.remove(candidate));
        change.run();
        orders.forEach(order -> order.add(candidate));
    }
}
