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

/// The input of the health evaluation. Immutable.
///
/// @param nodeId the evaluating node
/// @param image its newest metadata, which may be out of date
/// @param configs of that image
/// @param leaderId the quorum leader that the evaluating node believes in
/// @param unhealthyPartitions partitions without a leader or with replicas out of sync, and since
///   when: wall time, 0 if that is not known
/// @param fencedSinceMs by node id, likewise
/// @param clusterStatus the reports of the nodes that responded
/// @param trends of the groups' lag, by group name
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
        int replicas = topic.partitions().getFirst().replicas().size();
        long configured =
                configs.forTopic(ConfigKeys.MIN_INSYNC_REPLICAS, topic.topicId(), replicas)
                        .number();
        return (int) Math.min(configured, replicas);
    }
}
