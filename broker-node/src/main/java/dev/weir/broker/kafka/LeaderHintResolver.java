// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.security.ResolvedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.Endpoint;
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
        var image = node.image();
        return image.topics()
                .topic(topic.topicId())
                .filter(found -> partition >= 0 && partition < found.partitions().size())
                .map(found -> found.partitions().get(partition))
                .filter(state -> state.leader().isPresent())
                .flatMap(
                        state ->
                                image.brokers()
                                        .broker(state.leader().getAsInt())
                                        .map(
                                                broker ->
                                                        new Leader(
                                                                broker.nodeId(),
                                                                state.leaderEpoch(),
                                                                broker.registration()
                                                                        .clientEndpoint(),
                                                                broker.registration().rack())));
    }

    /// Returns the log start offset of the local replica, or -1 if this node has none.
    public long logStartOffset(ResolvedTopic topic, int partition) {

        return partitions
                .find(new TopicIdPartition(topic.topicId(), partition))
                .map(replica -> replica.status().logStartOffset())
                .orElse(-1L);
    }
}
