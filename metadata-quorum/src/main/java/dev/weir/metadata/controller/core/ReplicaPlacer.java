// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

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

/// Assigns the replicas of new partitions to brokers, spreading them across racks and balancing the
/// load.
///
/// Each topic is balanced on its own: its leaders and followers are spread evenly over the brokers,
/// regardless of other topics, so that a new broker does not receive all of the next topic. Only
/// the remainder goes to the brokers with the lowest total load. A partition reuses a rack only
/// when every other rack has one of its replicas.
///
/// A broker that is fenced or shutting down receives a replica only if there are too few active
/// brokers. That replica starts outside the ISR and does not lead.
///
/// An instance serves one decision. Placement is deterministic: the counts come from the image, and
/// ties go to the lower node id.
final class ReplicaPlacer {

    private final List<BrokerState> brokers;
    private final TreeMap<Integer, Integer> replicas = new TreeMap<>();
    private final TreeMap<Integer, Integer> leaderships = new TreeMap<>();
    private final TreeMap<UUID, Integer> directoryReplicas = new TreeMap<>();

    /// The counts for the topic being placed only.
    private final TreeMap<Integer, Integer> topicReplicas = new TreeMap<>();

    private final TreeMap<Integer, Integer> topicLeaderships = new TreeMap<>();

    /// Creates a placer for a new topic.
    ReplicaPlacer(ClusterImage image, List<BrokerState> usableBrokers) {
        this(image, usableBrokers, List.of());
    }

    /// Creates a placer for adding partitions to a topic.
    ///
    /// @param existing the topic's current partitions, which are also in `image`
    ReplicaPlacer(
            ClusterImage image, List<BrokerState> usableBrokers, List<PartitionState> existing) {
        brokers = usableBrokers;
        for (var topic : image.topics().all()) {
            topic.partitions().forEach(this::count);
        }
        existing.forEach(partition -> count(partition, topicReplicas, topicLeaderships));
    }

    /// Places one partition and returns its initial state. At least one broker must be active.
    ///
    /// @param replicationFactor at most the number of usable brokers
    PartitionState place(int replicationFactor) {
        if (replicationFactor > brokers.size()) {
            throw new IllegalStateException(
                    "cannot place "
                            + replicationFactor
                            + " replicas on "
                            + brokers.size()
                            + " brokers");
        }
        var active = brokers.stream().filter(DecisionContext::isActive).toList();
        var chosen = choose(active, Math.min(replicationFactor, active.size()));
        brokers.stream()
                .filter(broker -> !DecisionContext.isActive(broker))
                .sorted(leastLoaded(topicReplicas, replicas))
                .limit(replicationFactor - chosen.size())
                .forEach(chosen::add);
        return placeOn(chosen);
    }

    /// Places one partition on the given brokers and returns its initial state. The active brokers
    /// form the ISR and the first of them leads, so there must be one.
    PartitionState placeOn(List<BrokerState> chosen) {
        var isr =
                chosen.stream().filter(DecisionContext::isActive).map(BrokerState::nodeId).toList();
        var state =
                PartitionState.builder(
                                chosen.stream().map(BrokerState::nodeId).toList(),
                                chosen.stream().map(this::leastUsedDirectory).toList())
                        .isr(isr)
                        .leader(OptionalInt.of(isr.getFirst()))
                        .build();
        count(state);
        count(state, topicReplicas, topicLeaderships);
        return state;
    }

    /// Returns a mutable list of `count` brokers, the leader first.
    private List<BrokerState> choose(List<BrokerState> from, int count) {
        var candidates = new ArrayList<>(from);
        candidates.sort(leastLoaded(topicLeaderships, leaderships, topicReplicas, replicas));
        return addFollowers(List.of(candidates.getFirst()), from, count);
    }

    /// Returns the node ids of `existing`, followed by those of further brokers, and counts the
    /// further ones as placed.
    ///
    /// @param replicationFactor the length of the result; there must be enough usable brokers
    List<Integer> extend(List<BrokerState> existing, int replicationFactor) {
        var nodes =
                addFollowers(existing, brokers, replicationFactor).stream()
                        .map(BrokerState::nodeId)
                        .toList();
        for (var node : nodes.subList(existing.size(), nodes.size())) {
            replicas.merge(node, 1, Integer::sum);
            topicReplicas.merge(node, 1, Integer::sum);
        }
        return nodes;
    }

    /// Returns a mutable list of `count` brokers that starts with `first`.
    private List<BrokerState> addFollowers(
            List<BrokerState> first, List<BrokerState> from, int count) {
        var chosen = new ArrayList<>(first);
        var racks = new TreeSet<>(first.stream().map(ReplicaPlacer::rackOf).toList());
        var candidates = new ArrayList<>(from);
        candidates.removeAll(first);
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

    /// Orders brokers by each of the counts in turn, then by node id.
    @SafeVarargs
    private static Comparator<BrokerState> leastLoaded(Map<Integer, Integer>... counts) {
        Comparator<BrokerState> order = (_, _) -> 0;
        for (var each : counts) {
            order = order.thenComparingInt(broker -> count(each, broker.nodeId()));
        }
        return order.thenComparingInt(BrokerState::nodeId);
    }

    /// Returns the highest replica count of any broker, including the replicas placed so far.
    int maxReplicasPerBroker() {
        return brokers.stream().mapToInt(b -> count(replicas, b.nodeId())).max().orElse(0);
    }

    /// Returns the broker's working log directory with the fewest replicas, or the main directory
    /// if all have failed.
    UUID leastUsedDirectory(BrokerState broker) {
        return broker.registration().directories().stream()
                .filter(directory -> !broker.failedDirectories().contains(directory))
                .min(Comparator.comparingInt(directory -> count(directoryReplicas, directory)))
                .orElse(broker.registration().directories().getFirst());
    }

    /// Chooses the log directory for one more replica on a broker, and counts that replica.
    UUID assignDirectory(BrokerState broker) {
        var directory = leastUsedDirectory(broker);
        directoryReplicas.merge(directory, 1, Integer::sum);
        return directory;
    }

    /// Adds a partition to the cluster-wide load counts.
    void count(PartitionState partition) {
        partition.directories().forEach(d -> directoryReplicas.merge(d, 1, Integer::sum));
        count(partition, replicas, leaderships);
    }

    private static void count(
            PartitionState partition,
            Map<Integer, Integer> replicas,
            Map<Integer, Integer> leaderships) {
        // Count a reassignment as complete, or its target nodes would appear emptier than they will
        // be.
        partition.finalReplicas().forEach(node -> replicas.merge(node, 1, Integer::sum));
        leaderships.merge(partition.finalReplicas().getFirst(), 1, Integer::sum);
    }

    /// Returns the broker's failure domain. A broker without a rack forms its own.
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
