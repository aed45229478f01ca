// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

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
/// @param unlistedIds the registered nodes that the evaluating node's static configuration does not
///   list; empty if it has none
/// @param visibility the topics and groups that the findings may name and describe
public record ClusterFacts(
        int nodeId,
        ClusterImage image,
        ConfigResolver configs,
        OptionalInt leaderId,
        SortedMap<TopicIdPartition, Long> unhealthyPartitions,
        Map<Integer, Long> fencedSinceMs,
        ClusterStatus clusterStatus,
        Map<String, LagTrend> trends,
        boolean hasKafkaGateway,
        List<Integer> unlistedIds,
        Visibility visibility) {

    /// Returns whether a node is fenced or not registered.
    boolean isFenced(int id) {
        return image.brokers().broker(id).map(BrokerState::isFenced).orElse(true);
    }

    /// Returns the registered nodes in the order of their ids, except for decommissioned ones.
    /// Nothing depends on those, so their faults are not reported.
    List<BrokerState> members() {
        return image.brokers().all().stream()
                .filter(broker -> !isDecommissioned(broker.nodeId()))
                .toList();
    }

    /// Returns the reports that arrived, except for those of decommissioned nodes.
    List<NodeReport> memberReports() {
        return clusterStatus.nodes().values().stream()
                .filter(report -> !isDecommissioned(report.nodeId()))
                .toList();
    }

    /// Returns one report for each group, sorted by name. Two coordinators can report the same
    /// group during a coordinator change.
    Collection<NodeReport.GroupReport> groupReports() {
        var reports = new TreeMap<String, NodeReport.GroupReport>();
        for (var node : clusterStatus.nodes().values()) {
            node.groups().forEach(report -> reports.put(report.summary().group(), report));
        }
        return reports.values();
    }

    private boolean isDecommissioned(int id) {
        return image.brokers().membership(id) == BrokerMembership.DECOMMISSIONED;
    }

    /// Returns the unfenced [#members].
    List<BrokerState> unfenced() {
        return members().stream().filter(broker -> !broker.isFenced()).toList();
    }

    /// Returns the ids of the [#members] that have no `broker.rack`.
    List<Integer> withoutRack() {
        return members().stream()
                .filter(broker -> broker.registration().rack().isEmpty())
                .map(BrokerState::nodeId)
                .toList();
    }

    /// Returns whether a node's report arrived.
    boolean hasResponded(int id) {
        return clusterStatus.nodes().containsKey(id);
    }

    /// Returns whether a node's report comes from another process than the registered one. After a
    /// crash, the metadata shows the former process as unfenced and in sync until its session
    /// expires, although the new one serves nothing yet.
    boolean hasRestarted(int id) {
        var registered = image.brokers().broker(id).map(BrokerState::incarnation);
        return Optional.ofNullable(clusterStatus.nodes().get(id))
                .map(report -> report.process().incarnation())
                .filter(running -> !registered.equals(Optional.of(running)))
                .isPresent();
    }

    /// Returns whether the process that the metadata describes has responded.
    boolean isRunning(int id) {
        return hasResponded(id) && !hasRestarted(id);
    }

    /// Returns the ISR size that acks=all requires. It can differ between the partitions of a
    /// topic, for example while its replication factor changes.
    int minInsync(TopicImage topic, PartitionState state) {
        return minInsync(topic, state.replicationFactor());
    }

    /// Returns the ISR size that acks=all requires of a partition with this replication factor.
    int minInsync(TopicImage topic, int replicas) {
        long configured =
                configs.forTopic(ConfigKeys.MIN_INSYNC_REPLICAS, topic.topicId(), replicas)
                        .number();
        return (int) Math.min(configured, replicas);
    }
}
