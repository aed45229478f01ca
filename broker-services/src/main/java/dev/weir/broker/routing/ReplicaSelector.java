// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.Optional;
import java.util.OptionalInt;

/// Finds who serves a reader from nearer by than the partition's leader. Stateless.
final class ReplicaSelector {

    private ReplicaSelector() {}

    /// The first in-sync replica that runs in the reader's rack. The order of replicas differs from
    /// partition to partition, which spreads the readers.
    ///
    /// @param nodeId the node that serves now
    /// @param rack where the reader runs
    /// @return empty if this node is as near, or does not lead by this image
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
