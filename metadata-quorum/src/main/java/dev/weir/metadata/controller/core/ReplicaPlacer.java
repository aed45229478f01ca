// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Chooses replicas for new partitions: racks apart where there are enough, load even.
///
/// A topic's load is its own: its leaders go to all brokers in turn, whatever these hold of other
/// topics, so that a broker that just joined does not get all of the next topic. Only what does not
/// divide evenly goes to those with the least of everything. Likewise the other replicas; ties go
/// to the lower id. A rack is used again only when all others have a replica.
///
/// A broker that is away gets a replica only where those that are there are too few. It is not in
/// sync until it has come back, and does not lead.
///
/// Lives for one decision. Deterministic: counts come from the image, ties are broken by id.
final class ReplicaPlacer {

    private final List<BrokerState> brokers;
    private final TreeMap<Integer, Integer> replicas = new TreeMap<>();
    private final TreeMap<Integer, Integer> leaderships = new TreeMap<>();
    private final TreeMap<UUID, Integer> directoryReplicas = new TreeMap<>();

    /// Of the topic alone that is placed.
    private final TreeMap<Integer, Integer> topicReplicas = new TreeMap<>();

    private final TreeMap<Integer, Integer> topicLeaderships = new TreeMap<>();

    /// For a new topic.
    ReplicaPlacer(ClusterImage image, List<BrokerState> usableBrokers) {
        this(image, usableBrokers, List.of());
    }

    /// @param existing the partitions that the topic has already; the image has them, too
    ReplicaPlacer(
            ClusterImage image, List<BrokerState> usableBrokers, List<PartitionState> existing) {
        brokers = usableBrokers;
        for (var topic : image.topics().all()) {
            topic.partitions().forEach(this::count);
        }
        existing.forEach(partition -> count(partition, topicReplicas, topicLeaderships));
    }

    /// A new partition's first state.
    ///
    /// @param replicationFactor at most the placeable brokers, one of which is present
    PartitionState place(int replicationFactor) {
        if (replicationFactor > brokers.size()) {
            throw new IllegalStateException(
                    replicationFactor + " replicas on " + brokers.size() + " brokers");
        }
        var active = brokers.stream().filter(DecisionContext::isActive).toList();
        var chosen = choose(active, Math.min(replicationFactor, active.size()));
        brokers.stream()
                .filter(broker -> !DecisionContext.isActive(broker))
                .sorted(leastLoaded(topicReplicas, replicas))
                .limit(replicationFactor - chosen.size())
                .forEach(chosen::add);
        var nodes = chosen.stream().map(BrokerState::nodeId).toList();
        var state =
                new PartitionState(
                        nodes,
                        chosen.stream().map(this::leastUsedDirectory).toList(),
                        nodes.subList(0, Math.min(active.size(), nodes.size())),
                        List.of(),
                        List.of(),
                        OptionalInt.of(nodes.getFirst()),
                        0,
                        0,
                        false,
                        DeletionBoundary.NONE);
        count(state);
        count(state, topicReplicas, topicLeaderships);
        return state;
    }

    /// @return the leader first; the list may grow
    private List<BrokerState> choose(List<BrokerState> from, int count) {
        var candidates = new ArrayList<>(from);
        candidates.sort(leastLoaded(topicLeaderships, leaderships, topicReplicas, replicas));
        var leader = candidates.removeFirst();
        var chosen = new ArrayList<>(List.of(leader));
        var racks = new TreeSet<>(List.of(rackOf(leader)));
        candidates.sort(leastLoaded(topicReplicas, replicas, leaderships));
        while (chosen.size() < count) {
            var next =
                    candidates.stream()
                            .filter(broker -> !racks.contains(rackOf(broker)))
                            .findFirst();
            if (next.isEmpty()) {
                racks.clear();
                continue;
            }
            racks.add(rackOf(next.get()));
            candidates.remove(next.get());
            chosen.add(next.get());
        }
        return chosen;
    }

    /// By the first of the counts; by the next where that is equal, and so on.
    @SafeVarargs
    private static Comparator<BrokerState> leastLoaded(Map<Integer, Integer>... counts) {
        Comparator<BrokerState> order = (_, _) -> 0;
        for (var each : counts) {
            order = order.thenComparingInt(broker -> count(each, broker.nodeId()));
        }
        return order.thenComparingInt(BrokerState::nodeId);
    }

    /// Replicas on the fullest broker, with what was placed here.
    int maxReplicasPerBroker() {
        return brokers.stream().mapToInt(b -> count(replicas, b.nodeId())).max().orElse(0);
    }

    /// The broker's working directory with the fewest replicas; the main one if none works.
    UUID leastUsedDirectory(BrokerState broker) {
        return broker.registration().directories().stream()
                .filter(directory -> !broker.failedDirectories().contains(directory))
                .min(Comparator.comparingInt(directory -> count(directoryReplicas, directory)))
                .orElse(broker.registration().directories().getFirst());
    }

    /// Counts one more partition.
    void count(PartitionState partition) {
        partition.directories().forEach(d -> directoryReplicas.merge(d, 1, Integer::sum));
        count(partition, replicas, leaderships);
    }

    private static void count(
            PartitionState partition,
            Map<Integer, Integer> replicas,
            Map<Integer, Integer> leaderships) {
        partition.replicas().forEach(node -> replicas.merge(node, 1, Integer::sum));
        leaderships.merge(partition.replicas().getFirst(), 1, Integer::sum);
    }

    /// A broker without a rack is a failure domain of its own.
    private static String rackOf(BrokerState broker) {
        return broker.registration()
                .rack()
                .map(rack -> "rack " + rack)
                .orElseGet(() -> "node " + broker.nodeId());
    }

    private static <K> int count(Map<K, Integer> counts, K key) {
        return counts.getOrDefault(key, 0);
    }
}
