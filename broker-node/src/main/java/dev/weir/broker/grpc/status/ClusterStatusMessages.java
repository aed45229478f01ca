// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.v1.DescribeGroupProgressResponse;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.GroupRow;
import dev.weir.api.v1.NodeDescription;
import dev.weir.api.v1.PartitionProgress;
import dev.weir.api.v1.ProgressSample;
import dev.weir.api.v1.SearchGroupsResponse;
import dev.weir.api.v1.SearchTopicsResponse;
import dev.weir.api.v1.TopicFilter;
import dev.weir.api.v1.TopicRow;
import dev.weir.broker.grpc.admin.MetadataImageMessages;
import dev.weir.broker.operations.diagnostics.health.HealthService;
import dev.weir.broker.operations.diagnostics.status.GroupSearch;
import dev.weir.broker.operations.diagnostics.status.TopicSearch;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.broker.operations.diagnostics.status.wire.LimitUsageCodec;
import dev.weir.broker.operations.diagnostics.status.wire.MeasurementCodec;
import dev.weir.broker.operations.diagnostics.status.wire.NodeStatusCodec;
import dev.weir.broker.operations.diagnostics.status.wire.ResourceUsageCodec;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;

/// Converts the results of cluster status queries (nodes, topics, groups, metadata changes) to
/// protobuf responses.
final class ClusterStatusMessages {

    private ClusterStatusMessages() {}

    static DescribeNodesResponse nodes(HealthService.NodeList nodes) {
        var response = DescribeNodesResponse.newBuilder().setAtMs(nodes.atMs());
        nodes.nodes().forEach(node -> response.addNodes(node(node)));
        return response.build();
    }

    private static NodeDescription node(HealthService.Node node) {
        var registration = node.registration();
        var message =
                NodeDescription.newBuilder()
                        .setNodeId(registration.nodeId())
                        .setAddress(registration.clientEndpoint().toString())
                        .setRack(registration.rack().orElse(""))
                        .setServing(!node.isFenced())
                        .setMembership(MetadataImageMessages.membership(node.membership()))
                        .setController(node.isController())
                        .setVoter(node.isVoter())
                        .setDrained(node.isDrained())
                        .setMovableLeaderships(node.movableLeaderships())
                        .setLeaderships(node.leaderships())
                        .setReplicas(node.replicas())
                        .setSafeToStop(node.stopAdvice().safeToStop())
                        .setStopReason(node.stopAdvice().reason());
        if (node.stopAdvice().safeToStop()) {
            message.setStopRisk(node.stopRisk().describe());
        }
        node.fencedSinceMs().ifPresent(message::setFencedSinceMs);
        if (node.process().isPresent()) {
            var process = node.process().get();
            message.setVersion(process.version()).setStartedMs(process.startedMs());
            process.directories()
                    .forEach(each -> message.addDirectories(NodeStatusCodec.directory(each)));
            process.traffic().forEach(each -> message.addTraffic(NodeStatusCodec.traffic(each)));
            process.resources()
                    .forEach(each -> message.addResources(ResourceUsageCodec.write(each)));
            process.limits().forEach(each -> message.addLimits(LimitUsageCodec.write(each)));
        }
        return message.build();
    }

    static SearchTopicsResponse topics(TopicSearch.Result result) {
        var response =
                SearchTopicsResponse.newBuilder()
                        .setMatches(result.page().matches())
                        .putAllCountsByFilter(result.page().countsByFilter())
                        .setTotalTopics(result.totalTopics())
                        .setTotalPartitions(result.totalPartitions())
                        .setTotalBytes(result.totalBytes().value())
                        .setMeasuredTotalBytes(MeasurementCodec.write(result.totalBytes()));
        result.incompleteFilters().forEach(filter -> response.addIncompleteFilters(filter(filter)));
        for (var row : result.page().rows()) {
            var message =
                    TopicRow.newBuilder()
                            .setName(row.name())
                            .setPartitions(row.partitions())
                            .setReplicationFactor(row.replicationFactor())
                            .setOfflinePartitions(row.leaderless())
                            .setUnderReplicatedPartitions(row.notInSync())
                            .setReassigningPartitions(row.reassigning())
                            .setBytesPerSecond(row.bytesPerSecond().value())
                            .setUnconfirmedPartitions(row.unconfirmed())
                            .setMeasuredSizeBytes(MeasurementCodec.write(row.sizeBytes()))
                            .setMeasuredBytesPerSecond(MeasurementCodec.write(row.bytesPerSecond()))
                            .setMeasuredLastWriteMs(MeasurementCodec.write(row.lastWriteMs()))
                            .setMeasuredGroups(MeasurementCodec.write(row.groups()))
                            .setGroups((int) row.groups().value());
            if (!row.sizeBytes().equals(Measurement.UNKNOWN)) {
                message.setSizeBytes(row.sizeBytes().value());
            }
            if (row.lastWriteMs().value() > 0) {
                message.setLastWriteMs(row.lastWriteMs().value());
            }
            response.addTopics(message);
        }
        return response.build();
    }

    private static TopicFilter filter(TopicSearch.Filter filter) {
        return switch (filter) {
            case ALL -> TopicFilter.TOPIC_FILTER_UNSPECIFIED;
            case UNHEALTHY -> TopicFilter.TOPIC_FILTER_UNHEALTHY;
            case NO_CONSUMERS -> TopicFilter.TOPIC_FILTER_NO_CONSUMERS;
            case IDLE -> TopicFilter.TOPIC_FILTER_IDLE;
            case INTERNAL -> TopicFilter.TOPIC_FILTER_INTERNAL;
        };
    }

    static SearchGroupsResponse groups(GroupSearch.Result result) {
        var response =
                SearchGroupsResponse.newBuilder()
                        .setMatches(result.page().matches())
                        .setMeasuredMatches(MeasurementCodec.write(result.matches()))
                        .putAllCountsByFilter(result.page().countsByFilter());
        result.page().rows().forEach(row -> response.addGroups(group(row)));
        return response.build();
    }

    private static GroupRow group(GroupSearch.Row row) {
        var lag = row.lag();
        var message =
                GroupRow.newBuilder()
                        .setGroup(lag.summary().group())
                        .setState(GroupDescriptionMessages.state(lag.summary().state()))
                        .setMembers(lag.summary().members())
                        .addAllTopics(row.topics())
                        .setLag(lag.lag())
                        .setUnknownLagPartitions(lag.unknownLagPartitions())
                        .setLagMs(lag.lagMs())
                        .setMeasuredLag(MeasurementCodec.write(lag.measuredLag()))
                        .setMeasuredLagMs(MeasurementCodec.write(lag.measuredLagMs()))
                        .setShare(lag.share().isPresent())
                        .addAllShareProblemCodes(lag.shareProblemCodes())
                        .setFallingBehind(row.trend().isFallingBehind())
                        .setLagging(lag.isLagging());
        lag.lastCommitMs().ifPresent(message::setLastCommitMs);
        for (var sample : row.trend().samples()) {
            message.addTrend(sample.lag())
                    .addMeasuredTrend(MeasurementCodec.write(sample.measuredLag()));
        }
        return message.build();
    }

    /// Converts a group's lag and its history.
    static DescribeGroupProgressResponse progress(GroupSearch.Row row) {
        var response = DescribeGroupProgressResponse.newBuilder().setGroup(group(row));
        for (var partition : row.lag().partitions()) {
            var topic = row.topicNames().get(partition.id().topicId());
            if (topic == null) {
                continue;
            }
            var message =
                    PartitionProgress.newBuilder()
                            .setTopic(topic)
                            .setPartition(partition.id().partition())
                            .setOwner(partition.owner())
                            .setLagMs(partition.lagMs())
                            .setMeasuredLagMs(MeasurementCodec.write(partition.measuredLagMs()));
            partition.committed().ifPresent(message::setCommittedOffset);
            partition.lag().ifPresent(message::setLag);
            response.addPartitions(message);
        }
        LagTrend.Sample previous = null;
        for (var sample : row.trend().samples()) {
            response.addSamples(sample(sample, previous == null ? sample : previous));
            previous = sample;
        }
        return response.build();
    }

    private static ProgressSample sample(LagTrend.Sample sample, LagTrend.Sample previous) {
        var consumed = sample.consumedPerSecond(previous);
        var produced = sample.producedPerSecond(previous);
        return ProgressSample.newBuilder()
                .setAtMs(sample.atMs())
                .setLag(sample.lag())
                .setLagMs(sample.lagMs())
                .setConsumedPerSecond(consumed.value())
                .setProducedPerSecond(produced.value())
                .setMeasuredLag(MeasurementCodec.write(sample.measuredLag()))
                .setMeasuredConsumedPerSecond(MeasurementCodec.write(consumed))
                .setMeasuredProducedPerSecond(MeasurementCodec.write(produced))
                .build();
    }
}
