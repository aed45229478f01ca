// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.Optional;

/// Whom a client is sent to that came to the wrong node.
///
/// @param node the cluster as this node knows it
/// @param partitions the node's replicas
public record LeaderHintResolver(KafkaClusterView node, PartitionRegistry partitions) {

    /// Who leads a partition, and where clients reach it.
    public record Leader(int nodeId, int epoch, Endpoint endpoint, Optional<String> rack) {}

    /// The leader by the newest image; the caller's may be older. Empty too where clients see one
    /// broker only.
    public Optional<Leader> find(TopicImage topic, int partition) {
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

    /// Where a replica of this node begins; -1 if it has none.
    public long logStartOffset(TopicImage topic, int partition) {

        return partitions
                .find(new TopicIdPartition(topic.topicId(), partition))
                .map(replica -> replica.status().logStartOffset())
                .orElse(-1L);
    }
}
