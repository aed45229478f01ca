// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.limits.memory.TopicMemory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicLimits;

/// Computes the size limit of the schema registry's state.
///
/// The coordinator holds the whole state in memory. Every node that can become the coordinator must
/// therefore be able to reserve that memory beside its partitions. A node's memory is inferred from
/// the number of replicas that it reports it can host. In turn, [TopicLimits#replicasOfNode] keeps
/// later replicas from taking the state's memory.
///
/// Stateless.
final class RegistryCapacity {
    /// The cache's minimum is about this fraction of the memory for replicas.
    private static final int CACHE_DIVISOR = 27;

    private RegistryCapacity() {}

    /// Returns the limit in bytes, or [Long#MAX_VALUE] if the registry has no topic.
    static long ofCluster(ClusterImage image) {
        var topics = image.topics();
        long bytes = Long.MAX_VALUE;
        for (int node : TopicLimits.schemaNodes(image)) {
            int capacity = new TopicLimits(image, Integer.MAX_VALUE).capacityOfNode(node);
            int replicas = Math.toIntExact(topics.counts().replicas().of(node));
            int charged = TopicMemory.chargedReplicas(replicas, topics.partitionCount());
            bytes = Math.min(bytes, ofNode(capacity, charged));
        }
        return bytes;
    }

    /// Replicas reserve at most six eighths of the parent budget, and all reservations seven.
    static long ofNode(int capacity, int replicas) {
        long capacityBytes = (long) capacity * TopicMemory.REPLICA_BYTES;
        long usedBytes = (long) Math.min(replicas, capacity) * TopicMemory.REPLICA_BYTES;
        return capacityBytes / 6 * 7 - usedBytes - capacityBytes / CACHE_DIVISOR;
    }
}
