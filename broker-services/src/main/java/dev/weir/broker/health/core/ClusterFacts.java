// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import dev.weir.broker.status.core.ClusterStatus;
import dev.weir.broker.status.core.LagTrend;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;

/// The input to the health evaluation: one node's view of the metadata and the status reports that
/// it collected from the other nodes. Immutable.
///
/// @param nodeId the evaluating node
/// @param image its latest metadata image, which may be out of date
/// @param configs resolves configuration values in that image
/// @param leaderId the quorum leader known to the evaluating node
/// @param unhealthyPartitions the offline and under-replicated partitions, each with the wall-clock
///   time at which it became so, or 0 if unknown
/// @param fencedSinceMs the wall-clock time at which each fenced node was fenced, by node id; 0 if
///   unknown
/// @param clusterStatus the reports of the nodes that responded
/// @param trends the lag trend of each consumer group, by group id
/// @param hasKafkaGateway whether Kafka clients use one address for the whole cluster, so that no
///   client depends on the client addresses of the nodes
public record ClusterFacts(
        int nodeId,
        ClusterImage image,
        ConfigResolver configs,
        OptionalInt leaderId,
        SortedMap<TopicIdPartition, Long> unhealthyPartitions,
        Map<Integer, Long> fencedSinceMs,
        ClusterStatus clusterStatus,
        Map<String, LagTrend> trends,
        boolean hasKafkaGateway) {

    /// Returns whether a node is fenced or not registered.
    boolean isFenced(int id) {
        return image.brokers().broker(id).map(BrokerState::isFenced).orElse(true);
    }

    /// Returns the unfenced nodes in the order of their ids.
    List<BrokerState> unfenced() {
        return image.brokers().all().stream().filter(broker -> !broker.isFenced()).toList();
    }

    /// Returns whether a node's report arrived.
    boolean hasResponded(int id) {
        return clusterStatus.nodes().containsKey(id);
    }

    int minInsync(TopicImage topic) {
        int replicas = topic.partitions().getFirst().replicationFactor();
        long configured =
                configs.forTopic(ConfigKeys.MIN_INSYNC_REPLICAS, topic.topicId(), replicas)
                        .number();
        return (int) Math.min(configured, replicas);
    }
}
