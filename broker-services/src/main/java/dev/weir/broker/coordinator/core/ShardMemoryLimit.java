// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator.core;

import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;

import java.util.Collections;
import java.util.HashMap;

/// Derives the memory limit of a coordinator's shards from the placement of its topic (ADR 0050).
///
/// Whichever nodes fail, a node leads only partitions of which it has a replica. Its memory is
/// therefore divided by the most replicas that any node has, and the limit grows as the topic is
/// spread over more nodes. Stateless.
public final class ShardMemoryLimit {
    private ShardMemoryLimit() {}

    /// Returns the limit of each shard, which is at least `baseBytes`.
    ///
    /// @param baseBytes the limit at which one node can hold all shards
    /// @param topic the name of the coordinator's topic, which need not exist
    public static long of(long baseBytes, String topic, ClusterImage image) {
        var found = image.topics().topic(topic).orElse(null);
        if (found == null || found.partitions().isEmpty()) {
            return baseBytes;
        }
        int partitions = found.partitions().size();
        var replicasByNode = new HashMap<Integer, Integer>();
        for (var state : found.partitions()) {
            state.replicas().forEach(node -> replicasByNode.merge(node, 1, Integer::sum));
        }
        // The controller adds replicas to a topic that was created in a smaller cluster.
        int whenReplicated =
                Math.ceilDiv(
                        partitions * TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR,
                        replicasByNode.size());
        int mostReplicas = Math.max(whenReplicated, Collections.max(replicasByNode.values()));
        return Math.max(baseBytes, (long) ((double) baseBytes * partitions / mostReplicas));
    }
}
