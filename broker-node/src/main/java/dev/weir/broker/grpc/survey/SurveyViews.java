// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.survey;

import dev.weir.api.v1.ChangeAuthor;
import dev.weir.api.v1.DescribeGroupProgressResponse;
import dev.weir.api.v1.DescribeNodesResponse;
import dev.weir.api.v1.GroupRow;
import dev.weir.api.v1.HistoryEntry;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.api.v1.NodeDescription;
import dev.weir.api.v1.PartitionProgress;
import dev.weir.api.v1.ProgressSample;
import dev.weir.api.v1.SearchGroupsResponse;
import dev.weir.api.v1.SearchTopicsResponse;
import dev.weir.api.v1.TopicRow;
import dev.weir.broker.grpc.group.GroupViews;
import dev.weir.broker.health.HealthService;
import dev.weir.broker.survey.GroupSearch;
import dev.weir.broker.survey.SurveyRoom;
import dev.weir.broker.survey.TopicSearch;
import dev.weir.broker.survey.core.Trend;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

/// The survey, in the words of the API. Stateless.
final class SurveyViews {

    private SurveyViews() {}

    static DescribeNodesResponse nodes(HealthService.Nodes nodes) {
        var response = DescribeNodesResponse.newBuilder().setAtMs(nodes.atMs());
        nodes.nodes().forEach(node -> response.addNodes(node(node)));
        return response.build();
    }

    private static NodeDescription node(HealthService.Node node) {
        var registration = node.state().registration();
        var view =
                NodeDescription.newBuilder()
                        .setNodeId(node.state().nodeId())
                        .setAddress(registration.clientEndpoint().toString())
                        .setRack(registration.rack().orElse(""))
                        .setServing(!node.state().isFenced())
                        .setController(node.isController())
                        .setVoter(node.isVoter())
                        .setLeaderships(node.leaderships())
                        .setReplicas(node.replicas())
                        .setSafeToStop(node.stop().mayStop())
                        .setStopReason(node.stop().why());
        node.awaySinceMs().ifPresent(view::setFencedSinceMs);
        node.machine()
                .ifPresent(
                        machine -> {
                            view.setVersion(machine.version()).setStartedMs(machine.startedMs());
                            machine.directories()
                                    .forEach(
                                            each ->
                                                    view.addDirectories(
                                                            ReportMessages.directory(each)));
                            machine.traffic()
                                    .forEach(each -> view.addTraffic(ReportMessages.traffic(each)));
                        });
        return view.build();
    }

    static SearchTopicsResponse topics(TopicSearch.Answer answer) {
        var response =
                SearchTopicsResponse.newBuilder()
                        .setMatches(answer.matches())
                        .setTotalTopics(answer.inAll())
                        .setTotalPartitions(answer.partitionsInAll())
                        .setTotalBytes(answer.bytesInAll());
        for (var kind : TopicSearch.Kind.values()) {
            response.putCountsByFilter(
                    response.getCountsByFilterCount(), answer.ofKind().getOrDefault(kind, 0));
        }
        for (var row : answer.rows()) {
            var view =
                    TopicRow.newBuilder()
                            .setName(row.name())
                            .setPartitions(row.partitions())
                            .setReplicationFactor(row.replicationFactor())
                            .setOfflinePartitions(row.leaderless())
                            .setUnderReplicatedPartitions(row.notInSync())
                            .setBytesPerSecond(row.bytesPerSecond())
                            .setGroups(row.groups());
            row.sizeBytes().ifPresent(view::setSizeBytes);
            row.lastWriteMs().ifPresent(view::setLastWriteMs);
            response.addTopics(view);
        }
        return response.build();
    }

    static SearchGroupsResponse groups(GroupSearch.Answer answer) {
        var response = SearchGroupsResponse.newBuilder().setMatches(answer.matches());
        for (var kind : GroupSearch.Kind.values()) {
            response.putCountsByFilter(
                    response.getCountsByFilterCount(), answer.ofKind().getOrDefault(kind, 0));
        }
        answer.rows().forEach(row -> response.addGroups(group(row)));
        return response.build();
    }

    private static GroupRow group(GroupSearch.Row row) {
        var lag = row.lag();
        var view =
                GroupRow.newBuilder()
                        .setGroup(lag.summary().group())
                        .setState(GroupViews.state(lag.summary().state()))
                        .setMembers(lag.summary().members())
                        .addAllTopics(row.topics())
                        .setLag(lag.unread())
                        .setUnknownLagPartitions(lag.unknownLagPartitions())
                        .setLagMs(lag.behindMs())
                        .setFallingBehind(row.trend().isFallingBehind());
        lag.lastCommitMs().ifPresent(view::setLastCommitMs);
        row.trend().samples().forEach(sample -> view.addTrend(sample.unread()));
        return view.build();
    }

    /// @param image names the topics
    static DescribeGroupProgressResponse progress(GroupSearch.Row row, ClusterImage image) {
        var response = DescribeGroupProgressResponse.newBuilder().setGroup(group(row));
        for (var partition : row.lag().partitions()) {
            var topic = image.topics().topic(partition.id().topicId()).map(TopicImage::name);
            if (topic.isEmpty()) {
                continue;
            }
            var view =
                    PartitionProgress.newBuilder()
                            .setTopic(topic.get())
                            .setPartition(partition.id().partition())
                            .setOwner(partition.owner())
                            .setLagMs(partition.behindMs());
            partition.committed().ifPresent(view::setCommittedOffset);
            partition.unread().ifPresent(view::setLag);
            response.addPartitions(view);
        }
        Trend.Sample before = null;
        for (var sample : row.trend().samples()) {
            response.addSamples(sample(sample, before == null ? sample : before));
            before = sample;
        }
        return response.build();
    }

    private static ProgressSample sample(Trend.Sample sample, Trend.Sample before) {
        long ms = Math.max(1, sample.atMs() - before.atMs());
        return ProgressSample.newBuilder()
                .setAtMs(sample.atMs())
                .setLag(sample.unread())
                .setLagMs(sample.behindMs())
                .setConsumedPerSecond(
                        perSecond(sample.handledOffsets(), before.handledOffsets(), ms))
                .setProducedPerSecond(
                        perSecond(sample.arrivedOffsets(), before.arrivedOffsets(), ms))
                .build();
    }

    /// A reset goes back, and is no pace.
    private static long perSecond(long now, long before, long ms) {
        return Math.max(0, now - before) * 1_000 / ms;
    }

    static ListChangesResponse changes(SurveyRoom.Changes changes) {
        var response = ListChangesResponse.newBuilder().setEarliestOffset(changes.earliestOffset());
        for (var change : changes.changes()) {
            var view =
                    HistoryEntry.newBuilder()
                            .setMetadataOffset(change.offset())
                            .setTimeMs(change.timeMs())
                            .setText(change.words().text())
                            .setDetail(change.words().detail())
                            .addAllTopics(change.words().topics())
                            .addAllNodes(change.words().nodes());
            change.author()
                    .ifPresent(
                            author ->
                                    view.setAuthor(
                                            ChangeAuthor.newBuilder()
                                                    .setPrincipal(author.principal())
                                                    .setHost(author.host())
                                                    .setProtocol(author.door())));
            response.addChanges(view);
        }
        return response.build();
    }
}
