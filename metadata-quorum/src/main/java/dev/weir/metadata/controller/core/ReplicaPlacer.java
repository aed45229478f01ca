// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicCounts;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntToLongFunction;

/// Assigns the replicas of new partitions to brokers, spreading them across racks and balancing the
/// load.
///
/// Each topic is balanced on its own: its leaders and followers are spread evenly over the brokers,
/// regardless of other topics, so that a new broker does not receive all of the next topic. Only
/// the remainder goes to the brokers with the lowest total load. A partition reuses a rack only
/// when every other rack has one of its replicas.
///
/// A broker that is at its limit receives a replica only if the replication factor or the racks
/// leave no other choice. The caller then rejects the placement.
///
/// A broker that is fenced or shutting down receives a replica only if there are too few active
/// brokers. That replica starts outside the ISR and does not lead.
///
/// An instance serves one decision. Placement is deterministic: the counts come from the image, and
/// ties go to the lower node id.
final class ReplicaPlacer {

    /// The load of one usable broker, including the replicas placed so far.
    private static final class Load {
        final BrokerState broker;
        final String rack;
        long replicas;
        long leaderships;
        long maxReplicas = Long.MAX_VALUE;

        /// The counts for the topic being placed only.
        int topicReplicas;

        int topicLeaderships;

        Load(BrokerState broker, TopicCounts counts) {
            this.broker = broker;
            rack = rackOf(broker);
            replicas = counts.replicas().of(broker.nodeId());
            leaderships = counts.preferredLeaders().of(broker.nodeId());
        }

        boolean isFull() {
            return replicas >= maxReplicas;
        }

        int compareAsLeader(Load other) {
            int order = Boolean.compare(isFull(), other.isFull());
            order = order != 0 ? order : Integer.compare(topicLeaderships, other.topicLeaderships);
            order = order != 0 ? order : Long.compare(leaderships, other.leaderships);
            return order != 0 ? order : compareReplicas(other);
        }

        int compareAsFollower(Load other) {
            int order = compareReplicas(other);
            return order != 0 ? order : Long.compare(leaderships, other.leaderships);
        }

        int compareReplicas(Load other) {
            int order = Boolean.compare(isFull(), other.isFull());
            order = order != 0 ? order : Integer.compare(topicReplicas, other.topicReplicas);
            return order != 0 ? order : Long.compare(replicas, other.replicas);
        }
    }

    private final TopicCounts counts;

    /// The usable brokers by node id. The two lists are in the same order.
    private final TreeMap<Integer, Load> brokers = new TreeMap<>();

    private final List<Load> active = new ArrayList<>();
    private final List<Load> inactive = new ArrayList<>();
    private final TreeMap<UUID, Integer> placedByDirectory = new TreeMap<>();

    /// Creates a placer for a new topic.
    ReplicaPlacer(ClusterImage image, List<BrokerState> usableBrokers) {
        this(image, usableBrokers, List.of());
    }

    /// Creates a placer for adding partitions to a topic.
    ///
    /// @param existing the topic's current partitions, which are also in `image`
    ReplicaPlacer(
            ClusterImage image, List<BrokerState> usableBrokers, List<PartitionState> existing) {
        counts = image.topics().counts();
        usableBrokers.forEach(broker -> brokers.put(broker.nodeId(), new Load(broker, counts)));
        for (var load : brokers.values()) {
            (DecisionContext.isActive(load.broker) ? active : inactive).add(load);
        }
        existing.forEach(partition -> count(partition, 0));
    }

    /// Places several partitions as [#place] does, and returns their initial states.
    ///
    /// @param freeOnNode the number of further replicas that fit each node
    List<PartitionState> placeAll(
            int partitions, int replicationFactor, IntToLongFunction freeOnNode) {
        brokers.forEach(
                (node, load) -> load.maxReplicas = load.replicas + freeOnNode.applyAsLong(node));
        var states = new ArrayList<PartitionState>();
        for (var partition = 0; partition < partitions; partition++) {
            states.add(place(replicationFactor));
        }
        return states;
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
        var leader = Collections.min(active, Load::compareAsLeader).broker;
        var chosen =
                addFollowers(List.of(leader), active, Math.min(replicationFactor, active.size()));
        if (chosen.size() < replicationFactor) {
            inactive.stream()
                    .sorted(Load::compareReplicas)
                    .limit(replicationFactor - chosen.size())
                    .forEach(load -> chosen.add(load.broker));
        }
        return placeOn(chosen);
    }

    /// Places one partition on the given brokers and returns its initial state. The active brokers
    /// form the ISR and the first of them leads, so there must be one.
    PartitionState placeOn(List<BrokerState> chosen) {
        var nodes = new ArrayList<Integer>();
        var directories = new ArrayList<UUID>();
        var isr = new ArrayList<Integer>();
        for (var broker : chosen) {
            nodes.add(broker.nodeId());
            directories.add(assignDirectory(broker));
            if (DecisionContext.isActive(broker)) {
                isr.add(broker.nodeId());
            }
        }
        var state =
                PartitionState.builder(nodes, directories)
                        .isr(isr)
                        .leader(OptionalInt.of(isr.getFirst()))
                        .build();
        count(state, 1);
        return state;
    }

    /// Returns the node ids of `existing`, followed by those of further brokers, and counts the
    /// further ones as placed.
    ///
    /// @param replicationFactor the length of the result; there must be enough usable brokers
    List<Integer> extend(List<BrokerState> existing, int replicationFactor) {
        var nodes =
                addFollowers(existing, brokers.values(), replicationFactor).stream()
                        .map(BrokerState::nodeId)
                        .toList();
        for (var node : nodes.subList(existing.size(), nodes.size())) {
            var load = Objects.requireNonNull(brokers.get(node));
            load.replicas++;
            load.topicReplicas++;
        }
        return nodes;
    }

    /// Returns a mutable list of `count` brokers that starts with `first`.
    private static List<BrokerState> addFollowers(
            List<BrokerState> first, Collection<Load> from, int count) {
        var chosen = new ArrayList<>(first);
        var racks = new ArrayList<String>();
        var candidates = new ArrayList<>(from);
        for (var broker : first) {
            racks.add(rackOf(broker));
            candidates.removeIf(load -> load.broker.nodeId() == broker.nodeId());
        }
        while (chosen.size() < count) {
            Load best = null;
            for (var load : candidates) {
                if ((best == null || load.compareAsFollower(best) < 0)
                        && !racks.contains(load.rack)) {
                    best = load;
                }
            }
            if (best == null) {
                racks.clear();
                best = Collections.min(candidates, Load::compareAsFollower);
            }
            racks.add(best.rack);
            candidates.remove(best);
            chosen.add(best.broker);
        }
        return chosen;
    }

    /// Chooses the log directory for one more replica on a broker, and counts that replica. It is
    /// the working directory with the fewest replicas, or the main directory if all have failed.
    UUID assignDirectory(BrokerState broker) {
        var best = broker.registration().directories().getFirst();
        long fewest = Long.MAX_VALUE;
        for (var directory : broker.registration().directories()) {
            long replicas =
                    counts.directories().of(directory)
                            + placedByDirectory.getOrDefault(directory, 0);
            if (replicas < fewest && !broker.failedDirectories().contains(directory)) {
                best = directory;
                fewest = replicas;
            }
        }
        placedByDirectory.merge(best, 1, Integer::sum);
        return best;
    }

    /// Counts a partition of the topic. A reassignment counts as complete, or its target nodes
    /// would appear emptier than they will be.
    ///
    /// @param growth 1 for a new partition, and 0 for one that the image's totals include
    private void count(PartitionState partition, int growth) {
        for (var node : partition.finalReplicas()) {
            var load = brokers.get(node);
            if (load != null) {
                load.topicReplicas++;
                load.replicas += growth;
            }
        }
        var leader = brokers.get(partition.finalReplicas().getFirst());
        if (leader != null) {
            leader.topicLeaderships++;
            leader.leaderships += growth;
        }
    }

    /// Returns the broker's failure domain. A broker without a rack forms its own.
    private static String rackOf(BrokerState broker) {
        return broker.registration()
                .rack()
                .map(rack -> "rack " + rack)
                .orElseGet(() -> "node " + broker.nodeId());
    }
}
