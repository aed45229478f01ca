// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.validation.TopicNameValidator;

import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Computes how many replicas and how much topic configuration a cluster may have, so that they fit
/// in the Java heaps of its nodes (ADR 0049).
///
/// When a node registers with the controller, it reports how many replicas it can host. The limits
/// are derived from these reports, so they are the same whichever node is the controller.
/// Immutable.
///
/// @param defaultLimit the replica limit of a node that has not reported one
public record TopicLimits(ClusterImage image, int defaultLimit) {

    /// Every node holds the metadata of all partitions, and their reports when it collects the
    /// cluster's health. The cluster may have this many replicas for each that its smallest node
    /// can host, which takes about a tenth of that node's heap.
    public static final int CLUSTER_FACTOR = 12;

    private static final int MIN_COUNTED_REPLICAS = 3;

    /// Enough for about a dozen keys on every topic of one partition.
    private static final int CONFIG_BYTES_PER_REPLICA = 2 << 10;

    private static final int MIN_CONFIG_BYTES = 1 << 20;

    /// The part of a node's capacity that a full schema registry needs, in addition to the memory
    /// that replicas can never use.
    private static final int SCHEMAS_DIVISOR = 6;

    /// Returns the number of replicas that a node may host. It is lower on the [#schemaNodes].
    public int replicasOfNode(int nodeId) {
        int capacity = capacityOfNode(nodeId);
        return schemaNodes(image).contains(nodeId)
                ? capacity - capacity / SCHEMAS_DIVISOR
                : capacity;
    }

    /// Returns the nodes that may have to load the schema registry's state, including the targets
    /// of a reassignment that has yet to start.
    public static List<Integer> schemaNodes(ClusterImage image) {
        return image.topics()
                .topic(TopicNameValidator.SCHEMAS_TOPIC)
                .map(topic -> topic.partitions().getFirst())
                .map(
                        state ->
                                Stream.concat(
                                        state.replicas().stream(), state.finalReplicas().stream()))
                .map(nodes -> nodes.distinct().toList())
                .orElse(List.of());
    }

    /// Returns the number of replicas that fit a node's heap without the schema registry.
    public int capacityOfNode(int nodeId) {
        return reportedBy(nodeId).orElse(defaultLimit);
    }

    /// Returns the limit in a node's registration, if it has one.
    public OptionalInt reportedBy(int nodeId) {
        return image.brokers()
                .broker(nodeId)
                .map(broker -> broker.registration().maxReplicas())
                .orElse(OptionalInt.empty());
    }

    /// Returns how much a partition counts against [#replicasOfCluster]. This is at least three,
    /// because fewer replicas hardly reduce its metadata, and do not reduce its report.
    public static long clusterReplicas(int replicationFactor) {
        return Math.max(MIN_COUNTED_REPLICAS, replicationFactor);
    }

    /// Returns the limit on the [#clusterReplicas] of all partitions.
    public long replicasOfCluster() {
        return replicasOfSmallestNode() * CLUSTER_FACTOR;
    }

    /// Returns the heap that the configuration of all topics may take on every node.
    public long configBytes() {
        return Math.max(MIN_CONFIG_BYTES, replicasOfSmallestNode() * CONFIG_BYTES_PER_REPLICA);
    }

    /// Nodes that are leaving do not count.
    private long replicasOfSmallestNode() {
        return image.brokers().assignable().stream()
                .mapToInt(broker -> capacityOfNode(broker.nodeId()))
                .min()
                .orElse(defaultLimit);
    }
}
