// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The input for planning reassignments: the cluster metadata, and the disk space and replica sizes
/// that the nodes have reported. Immutable.
///
/// @param nodes the reports by node id, without the nodes that are down or did not respond
/// @param downForMs how long each fenced node has been down; omits nodes whose downtime is unknown
/// @param visibility the topics that plans and reports may name
public record ClusterUsage(
        ClusterImage image,
        Map<Integer, NodeUsage> nodes,
        Map<Integer, Long> downForMs,
        Visibility visibility) {
    public ClusterUsage {
        nodes = Map.copyOf(nodes);
        downForMs = Map.copyOf(downForMs);
    }

    /// Returns the state of a partition that exists.
    PartitionState state(TopicIdPartition id) {
        return image.topics().partition(id).orElseThrow();
    }

    /// Returns the name of a partition's topic, or an empty string if it is hidden.
    String topicName(TopicIdPartition id) {
        var name = image.topics().topic(id.topicId()).orElseThrow().name();
        return visibility.topics().test(name) ? name : "";
    }

    /// Returns the order in which partitions are listed: by topic name, and then by number.
    Comparator<TopicIdPartition> byName() {
        return Comparator.comparing(this::topicName).thenComparingInt(TopicIdPartition::partition);
    }

    /// Returns whether the node is registered, unfenced and not shutting down.
    boolean isActive(int nodeId) {
        return image.brokers()
                .broker(nodeId)
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .isPresent();
    }

    Optional<NodeUsage.Replica> replica(TopicIdPartition id, int nodeId) {
        return Optional.ofNullable(nodes.get(nodeId)).map(node -> node.replicas().get(id));
    }

    /// Returns the replica that stands for the partition: the leader's, or else the largest
    /// original one that was reported.
    Optional<NodeUsage.Replica> reference(TopicIdPartition id) {
        var state = state(id);
        var leader =
                state.leader().isPresent()
                        ? replica(id, state.leader().getAsInt())
                        : Optional.<NodeUsage.Replica>empty();
        return leader.or(
                () ->
                        state.originalReplicas().stream()
                                .flatMap(node -> replica(id, node).stream())
                                .max(Comparator.comparingLong(NodeUsage.Replica::sizeBytes)));
    }

    /// Returns the size of one complete replica, or 0 if it is unknown.
    long sizeBytes(TopicIdPartition id) {
        return reference(id).map(NodeUsage.Replica::sizeBytes).orElse(0L);
    }

    /// Returns whether it is known how much a reassignment to `target` copies.
    boolean isCopySizeKnown(TopicIdPartition id, List<Integer> target) {
        return reference(id).isPresent() || state(id).originalReplicas().containsAll(target);
    }

    long writtenBytesPerSecond(TopicIdPartition id) {
        return reference(id).map(NodeUsage.Replica::bytesPerSecond).orElse(0L);
    }

    /// Returns the bytes that a reassignment must still copy to give the node a replica.
    long missingBytes(TopicIdPartition id, int nodeId) {
        var state = state(id);
        if (state.originalReplicas().contains(nodeId) || state.isr().contains(nodeId)) {
            return 0;
        }
        long present =
                state.replicas().contains(nodeId)
                        ? replica(id, nodeId).map(NodeUsage.Replica::sizeBytes).orElse(0L)
                        : 0;
        return Math.max(0, sizeBytes(id) - present);
    }

    /// Returns the bytes that the node frees by giving up its replica.
    long storedBytes(TopicIdPartition id, int nodeId) {
        return replica(id, nodeId)
                .map(NodeUsage.Replica::sizeBytes)
                .orElseGet(() -> sizeBytes(id) - missingBytes(id, nodeId));
    }
}
