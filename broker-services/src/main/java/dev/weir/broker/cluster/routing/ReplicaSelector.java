// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.Optional;
import java.util.OptionalInt;

/// Selects a preferred read replica in the consumer's rack, for fetching from followers (KIP-392).
final class ReplicaSelector {

    private ReplicaSelector() {}

    /// Returns the node of the first in-sync replica in the consumer's rack. Replica order differs
    /// between partitions, which spreads the load.
    ///
    /// @param nodeId the id of this node
    /// @param rack the consumer's rack
    /// @return empty if this node is in that rack or is not the leader in `image`, or if no replica
    ///   qualifies
    static Optional<BrokerState> find(
            ClusterImage image, TopicIdPartition partition, int nodeId, String rack) {
        if (image.brokers().broker(nodeId).filter(broker -> runsIn(rack, broker)).isPresent()) {
            return Optional.empty();
        }
        return image.topics()
                .topic(partition.topicId())
                .map(topic -> topic.partitions().get(partition.partition()))
                .filter(state -> state.leader().equals(OptionalInt.of(nodeId)))
                .flatMap(state -> inSync(state, image, rack));
    }

    private static Optional<BrokerState> inSync(
            PartitionState state, ClusterImage image, String rack) {
        return state.replicas().stream()
                .filter(state.isr()::contains)
                .flatMap(replica -> image.brokers().broker(replica).stream())
                .filter(broker -> !broker.isFenced() && !broker.isShuttingDown())
                .filter(broker -> runsIn(rack, broker))
                .findFirst();
    }

    private static boolean runsIn(String rack, BrokerState broker) {
        return broker.registration().rack().filter(rack::equals).isPresent();
    }
}
