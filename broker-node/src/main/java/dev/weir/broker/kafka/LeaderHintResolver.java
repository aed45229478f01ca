// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.Optional;

/// Looks up the current leader of a partition for Produce and Fetch error responses, so that a
/// client can retry there without a metadata request (KIP-951).
///
/// @param node the advertised view of the cluster
/// @param partitions the replicas on this node
public record LeaderHintResolver(KafkaClusterView node, PartitionRegistry partitions) {

    /// A partition's leader and its client address.
    public record Leader(int nodeId, int epoch, Endpoint endpoint, Optional<String> rack) {}

    /// Returns the leader in the latest metadata image, which may be newer than `topic`. Empty if
    /// there is none, and always in gateway mode.
    public Optional<Leader> find(ResolvedTopic topic, int partition) {
        if (node.isGateway()) {
            return Optional.empty();
        }
        var state = node.metadata().partition(topic, partition).orElse(null);
        var leader =
                state == null ? null : node.metadata().brokers().get(state.leader().orElse(-1));
        if (state == null || leader == null) {
            return Optional.empty();
        }
        var broker = KafkaClusterView.Broker.of(leader);
        return Optional.of(
                new Leader(broker.id(), state.leaderEpoch(), broker.endpoint(), broker.rack()));
    }

    /// Returns whether the partition may have had another leader epoch, by the latest metadata
    /// image.
    public boolean mayHaveFormerLeader(ResolvedTopic topic, int partition) {
        return node.metadata()
                .partition(topic, partition)
                .map(state -> state.leaderEpoch() > 0)
                .orElse(true);
    }

    /// Returns the log start offset of the local replica, or -1 if this node has none.
    public long logStartOffset(ResolvedTopic topic, int partition) {

        return partitions
                .find(new TopicIdPartition(topic.topicId(), partition))
                .map(replica -> replica.status().logStartOffset())
                .orElse(-1L);
    }
}
