// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/// The planner's working copy of the assignment of replicas to nodes. It starts from the replicas
/// that each partition will have once the reassignments in progress are complete.
///
/// Nodes are sorted by id, and partitions by topic name and number. Ties are always resolved in
/// that order, which makes plans deterministic. Not thread-safe.
final class ReplicaLayout {
    private final ClusterUsage usage;
    private final Map<Integer, LayoutNode> nodes = new TreeMap<>();
    private final List<LayoutPartition> partitions = new ArrayList<>();

    ReplicaLayout(ClusterUsage usage) {
        this.usage = usage;
        var image = usage.image();
        var disks = new DiskProjection(usage, Set.of());
        var assignable = image.brokers().assignable().stream().map(BrokerState::nodeId).toList();
        int topics = image.topics().byId().size();
        var racks = new HashMap<String, Integer>();
        for (var broker : image.brokers().all()) {
            int id = broker.nodeId();
            // A node without a rack is a failure domain of its own.
            int rack =
                    broker.registration()
                            .rack()
                            .map(name -> racks.computeIfAbsent(name, _ -> id))
                            .orElse(id);
            nodes.put(
                    id,
                    new LayoutNode(
                            id,
                            rack,
                            usage.isActive(id),
                            assignable.contains(id),
                            disks.availableBytes(id),
                            topics));
        }
        int topicIndex = 0;
        for (var topicId : image.topics().idByName().values()) {
            int number = 0;
            for (var state : image.topics().topic(topicId).orElseThrow().partitions()) {
                var id = new TopicIdPartition(topicId, number++);
                partitions.add(
                        new LayoutPartition(
                                id,
                                topicIndex,
                                state,
                                usage.sizeBytes(id),
                                state.finalReplicas().stream().map(this::node).toList()));
            }
            topicIndex++;
        }
    }

    /// Returns a node. One that is not registered can never receive a replica.
    LayoutNode node(int nodeId) {
        return nodes.computeIfAbsent(
                nodeId,
                id ->
                        new LayoutNode(
                                id, id, false, false, 0, usage.image().topics().byId().size()));
    }

    Collection<LayoutNode> nodes() {
        return nodes.values();
    }

    List<LayoutNode> eligibleNodes() {
        return nodes().stream().filter(LayoutNode::isEligible).toList();
    }

    List<LayoutPartition> partitions() {
        return partitions;
    }

    /// Returns the best node for one more replica of the partition. That is a node that lacks space
    /// or is down only if there is no other.
    ///
    /// @param replaced the replica that the new one replaces, if any
    Optional<LayoutNode> chooseNode(LayoutPartition partition, @Nullable LayoutNode replaced) {
        ToIntFunction<LayoutNode> rackCost =
                replaced == null
                        ? partition::rackNeighbors
                        : node -> -partition.rackGain(replaced, node);
        return nodes().stream()
                .filter(node -> node.isAssignable() && !partition.isOn(node))
                .min(
                        Comparator.comparing((LayoutNode node) -> !node.isEligible())
                                .thenComparing(node -> !node.hasSpaceFor(partition))
                                .thenComparingInt(rackCost)
                                .thenComparing(partition::isNewOn)
                                .thenComparingInt(node -> node.replicas(partition.topic()))
                                .thenComparingInt(LayoutNode::replicas)
                                .thenComparingLong(LayoutNode::bytes));
    }

    /// Revises the choices for the changed partitions where that spreads a topic more evenly and
    /// copies no more data. Each choice was made without knowing the later ones.
    void reviseChanges() {
        var eligible = eligibleNodes();
        for (var partition : partitions) {
            for (var from : partition.isChanged() ? partition.replicas() : List.<LayoutNode>of()) {
                int topic = partition.topic();
                eligible.stream()
                        .filter(to -> from.replicas(topic) > to.replicas(topic) + 1)
                        .filter(to -> copiesNoMore(partition, from, to))
                        .filter(to -> partition.canReplace(from, to))
                        .min(Comparator.comparingInt(to -> to.replicas(topic)))
                        .ifPresent(to -> partition.replace(from, to));
            }
        }
    }

    private static boolean copiesNoMore(LayoutPartition partition, LayoutNode from, LayoutNode to) {
        boolean isFollower = !from.equals(partition.replicas().getFirst());
        return partition.isNewOn(from) || (isFollower && partition.state().isr().contains(to.id()));
    }

    /// Returns the planned replicas of the partitions that have changed.
    SortedMap<TopicIdPartition, List<Integer>> changes() {
        var changes = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var partition : partitions) {
            if (partition.isChanged()) {
                changes.put(
                        partition.id(), partition.replicas().stream().map(LayoutNode::id).toList());
            }
        }
        return changes;
    }
}
