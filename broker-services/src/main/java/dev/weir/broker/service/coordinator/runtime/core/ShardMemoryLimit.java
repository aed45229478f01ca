// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Computes the memory limit of a *shard*: the state that a coordinator keeps for one partition of
/// its internal topic, such as `__consumer_offsets` (ADR 0050). Immutable.
///
/// After failovers, a node may lead every partition that it replicates, and all those shards must
/// fit into its memory. The coordinator's memory is therefore divided by the most shards that any
/// node could have to hold. For example, if no node replicates more than 10 of the topic's
/// partitions, each shard may use up to a tenth. Spreading the topic over more nodes raises the
/// limit.
///
/// A node with a smaller heap than the leader's must also be able to take over the shard. The limit
/// is therefore scaled down to the smallest heap among the nodes that replicate the topic. Relative
/// heap sizes are inferred from the number of replicas that each node reports it can host.
///
/// A topic has 24 partitions with three replicas each, so more than 72 nodes cannot raise the limit
/// further. For the same reason, a coordinator can use at most 24 threads in the whole cluster.
///
/// @param baseBytes the limit of each shard if this node had to hold all shards; at least 1
public record ShardMemoryLimit(long baseBytes) {

    /// Returns the limit of a shard on its leader, in bytes; at least 1.
    ///
    /// @param maxGrowth the largest factor by which more nodes raise the limit; at least 1
    /// @param topic the name of the coordinator's topic, which need not exist
    public long bytes(int maxGrowth, String topic, int partition, ClusterImage image) {
        var found = image.topics().topic(topic).orElse(null);
        if (found == null || partition >= found.partitions().size()) {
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
        var limits = replicaLimits(replicasByNode.keySet().stream(), image);
        double bytes = (double) baseBytes;
        // In migrated metadata, a node has no limit until it registers again.
        if (limits.stream().allMatch(OptionalInt::isPresent)) {
            bytes = Math.clamp(bytes * partitions / mostReplicas, bytes, bytes * maxGrowth);
        }
        var leader = found.partitions().get(partition).leader();
        var own = smallest(replicaLimits(leader.stream().boxed(), image));
        if (own.isPresent()) {
            bytes *= (double) smallest(limits).orElse(own.getAsInt()) / own.getAsInt();
        }
        return Math.max(1, (long) bytes);
    }

    private static List<OptionalInt> replicaLimits(Stream<Integer> nodes, ClusterImage image) {
        return nodes.flatMap(node -> image.brokers().broker(node).stream())
                .map(broker -> broker.registration().maxReplicas())
                .toList();
    }

    private static OptionalInt smallest(List<OptionalInt> limits) {
        return limits.stream().flatMapToInt(OptionalInt::stream).min();
    }
}
