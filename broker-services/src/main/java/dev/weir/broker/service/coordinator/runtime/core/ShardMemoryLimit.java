// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Computes how much memory the state of one shard, which is one partition of a coordinator's
/// internal topic, may use (ADR 0050).
///
/// In the worst case, a node leads every partition of which it has a replica. The coordinator's
/// memory is therefore divided by the highest number of such replicas on any node, and the limit
/// grows as the topic is spread over more nodes.
///
/// A node with a smaller heap must be able to load what the leader has admitted, so the limit is
/// scaled to the smallest heap among the nodes with a replica of the topic. Each node reports how
/// many replicas it can host, and that number serves as the measure of its heap. Immutable.
///
/// @param baseBytes the memory that each shard may use if this node must hold all shards; at least
///   1
/// @param assumedBytes the cap on a shard's limit while the heap size of any node with a replica is
///   unknown; at most `baseBytes`
public record ShardMemoryLimit(long baseBytes, long assumedBytes) {

    /// Creates a limit that assumes this node's heap for the nodes that have not reported theirs.
    public ShardMemoryLimit(long baseBytes) {
        this(baseBytes, baseBytes);
    }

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
        boolean areHeapsKnown = limits.stream().allMatch(OptionalInt::isPresent);
        if (areHeapsKnown) {
            bytes = Math.clamp(bytes * partitions / mostReplicas, bytes, bytes * maxGrowth);
        }
        var leader = found.partitions().get(partition).leader();
        var own = smallest(replicaLimits(leader.stream().boxed(), image));
        if (own.isPresent()) {
            bytes *= (double) smallest(limits).orElse(own.getAsInt()) / own.getAsInt();
        }
        return Math.max(1, areHeapsKnown ? (long) bytes : Math.min((long) bytes, assumedBytes));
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
