// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.common.FairShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;
import dev.weir.metadata.image.TopicsImage;

import java.util.List;

/// Converts between the number of a node's partition replicas and their heap usage. Stateless.
public final class TopicMemory {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "topics";

    /// The heap that a replica takes while it is in use, including its metadata.
    public static final int REPLICA_BYTES = 10 * 1024;

    private TopicMemory() {}

    /// Returns the number of replicas that fit into `bytes`; at least 1.
    public static int maxReplicas(long bytes) {
        return Math.clamp(bytes / REPLICA_BYTES, 1, Integer.MAX_VALUE);
    }

    /// Returns the memory of a node's replicas and the users that own most of them. Other owners
    /// have no share that they could exceed, and are not listed. Reads every partition.
    public static ResourceUsage usage(TopicsImage topics, int nodeId, int maxReplicas) {
        var users = new FairShare((long) maxReplicas * REPLICA_BYTES);
        long usedBytes = 0;
        for (var topic : topics.all()) {
            long bytes = (long) topic.replicaCountOn(nodeId) * REPLICA_BYTES;
            usedBytes += bytes;
            if (topic.owner().kind() == ResourceOwner.Kind.USER) {
                users.add(topic.owner(), bytes);
            }
        }
        return new ResourceUsage(
                RESOURCE,
                usedBytes,
                users.limit(),
                users.largestOwners(ResourceUsage.MAX_LISTED),
                List.of());
    }
}
