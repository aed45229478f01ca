// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.Counts;
import dev.weir.metadata.image.TopicLimits;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Rejects new partitions and reassignments that would exceed the [TopicLimits] on the replicas of
/// a node or of the cluster.
///
/// Only growth is rejected. A node that is above its limit, because it has restarted with a smaller
/// heap, keeps its replicas and does not prevent new ones on other nodes.
final class ReplicaLimitValidator {

    private ReplicaLimitValidator() {}

    /// Returns a rejection if no placement of the new partitions can fit. Call it before placing
    /// them, because the states of a topic far above the limit might not fit the heap.
    static Optional<ControllerDecision> validateCount(
            int partitions, int replicationFactor, DecisionContext context) {
        int maxPartitions = context.settings().maxPartitionsPerBatch();
        if (partitions > maxPartitions) {
            return reject(
                    "a request can create at most %d partitions, not %d; add the others with further requests"
                            .formatted(maxPartitions, partitions));
        }
        var nodes = context.usableBrokers().stream().map(BrokerState::nodeId).toList();
        long added = (long) partitions * replicationFactor;
        long free = nodes.stream().mapToLong(node -> freeOn(node, context)).sum();
        if (added > free) {
            return reject(
                    "the new partitions need %d replicas, but the nodes have memory for only %d more; increase WEIR_HEAP, add nodes, or delete unused topics"
                            .formatted(added, free));
        }
        return validateCluster(
                partitions * TopicLimits.clusterReplicas(replicationFactor), context);
    }

    /// Returns a rejection unless the new partitions fit the nodes on which they have been placed.
    static Optional<ControllerDecision> validate(
            List<PartitionState> added, DecisionContext context) {
        return validateGrowth(countByNode(added), context.topicLimits(), context)
                .or(() -> validateCluster(clusterReplicas(added), context));
    }

    /// Returns a rejection unless the target replicas in `after` fit their nodes.
    static Optional<ControllerDecision> validateReassignment(
            ClusterImage after, DecisionContext context) {
        var growth = new TreeMap<>(after.topics().counts().replicas().byKey());
        replicas(context).byKey().forEach((node, count) -> growth.merge(node, -count, Long::sum));
        long added = clusterReplicas(after) - clusterReplicas(context.image());
        // A node that receives the schema registry has a lower limit afterwards.
        return validateGrowth(growth, context.with(after).topicLimits(), context)
                .or(() -> validateCluster(added, context));
    }

    /// Returns the number of further replicas that fit a node.
    static long freeOn(int nodeId, DecisionContext context) {
        return Math.max(
                0, context.topicLimits().replicasOfNode(nodeId) - replicas(context).of(nodeId));
    }

    static long clusterReplicas(List<PartitionState> partitions) {
        return partitions.stream()
                .mapToLong(state -> TopicLimits.clusterReplicas(state.replicas().size()))
                .sum();
    }

    private static long clusterReplicas(ClusterImage image) {
        return image.topics().counts().clusterReplicas().total();
    }

    static SortedMap<Integer, Long> countByNode(List<PartitionState> partitions) {
        var counts = new TreeMap<Integer, Long>();
        for (var state : partitions) {
            state.replicas().forEach(node -> counts.merge(node, 1L, Long::sum));
        }
        return counts;
    }

    private static Optional<ControllerDecision> validateGrowth(
            SortedMap<Integer, Long> growthByNode, TopicLimits limits, DecisionContext context) {
        for (var entry : growthByNode.entrySet()) {
            int node = entry.getKey();
            long growth = entry.getValue();
            if (growth > 0 && replicas(context).of(node) + growth > limits.replicasOfNode(node)) {
                return reject(
                        "node %d would host %d replicas, but has memory for %d; increase its WEIR_HEAP, use other nodes, or delete unused topics"
                                .formatted(
                                        node,
                                        replicas(context).of(node) + growth,
                                        limits.replicasOfNode(node)));
            }
        }
        return Optional.empty();
    }

    private static Optional<ControllerDecision> validateCluster(
            long growth, DecisionContext context) {
        long total = clusterReplicas(context.image()) + growth;
        long limit = context.topicLimits().replicasOfCluster();
        if (growth <= 0 || total <= limit) {
            return Optional.empty();
        }
        return reject(
                "the cluster would have %d replicas, counting at least three for each partition, but its smallest node has memory for the metadata of %d; increase WEIR_HEAP on the node that 'weir cluster limits' shows for cluster-replicas, or delete unused topics"
                        .formatted(total, limit));
    }

    private static Counts<Integer> replicas(DecisionContext context) {
        return context.image().topics().counts().replicas();
    }

    private static Optional<ControllerDecision> reject(String message) {
        return Optional.of(
                ControllerDecision.reject(
                        CommandRejection.Code.LIMIT_EXCEEDED,
                        "partition limit exceeded: " + message));
    }
}
