// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import java.util.OptionalInt;
import java.util.OptionalLong;

/// The limits on topics that follow from the heaps of the nodes (ADR 0049). Each node reports in
/// its registration how many replicas it can host, so the limits do not depend on which node is the
/// controller. Immutable.
///
/// @param defaultLimit the number of replicas for a node whose registration has no limit
public record TopicLimits(BrokersImage brokers, int defaultLimit) {

    /// Every node holds the metadata of all replicas. The cluster may have this many for each
    /// replica that its smallest node can host.
    public static final int CLUSTER_FACTOR = 20;

    /// Enough for about a dozen keys on every topic of one partition.
    private static final int CONFIG_BYTES_PER_REPLICA = 2 << 10;

    private static final int MIN_CONFIG_BYTES = 1 << 20;

    /// Returns the number of replicas that a node may host.
    public int replicasOfNode(int nodeId) {
        return reportedBy(nodeId).orElse(defaultLimit);
    }

    /// Returns the limit in a node's registration, if it has one.
    public OptionalInt reportedBy(int nodeId) {
        return brokers.broker(nodeId)
                .map(broker -> broker.registration().maxReplicas())
                .orElse(OptionalInt.empty());
    }

    /// Returns the number of replicas that all nodes together may host, or empty if no node has
    /// reported a limit. Nodes that are leaving do not count.
    public OptionalLong replicasOfCluster() {
        return brokers.assignable().stream()
                .flatMapToInt(broker -> broker.registration().maxReplicas().stream())
                .mapToLong(limit -> (long) limit * CLUSTER_FACTOR)
                .min();
    }

    /// Returns the heap that the configuration of all topics may take on every node.
    public long configBytes() {
        long smallest =
                brokers.assignable().stream()
                        .mapToInt(broker -> replicasOfNode(broker.nodeId()))
                        .min()
                        .orElse(defaultLimit);
        return Math.max(MIN_CONFIG_BYTES, smallest * CONFIG_BYTES_PER_REPLICA);
    }
}
