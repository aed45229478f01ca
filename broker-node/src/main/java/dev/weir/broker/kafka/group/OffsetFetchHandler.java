// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.LocalGroupService;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Handles `OffsetFetch`: returns the committed offsets of one or more groups. An unknown group is
/// not an error; it has no offsets.
public final class OffsetFetchHandler implements KafkaApiHandler<OffsetFetchRequestData> {

    private static final int FIRST_WITH_GROUP_ERROR = 2;
    private static final int FIRST_WITH_BATCHING = 8;
    private static final int FIRST_WITH_IDS = 10;

    private final LocalGroupService groups;
    private final KafkaClusterView node;

    public OffsetFetchHandler(LocalGroupService groups, KafkaClusterView node) {
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(OffsetFetchRequestData request, KafkaCall call) {
        boolean isSingle = call.version() < FIRST_WITH_BATCHING;
        boolean isById = call.version() >= FIRST_WITH_IDS;
        var requested = isSingle ? List.of(group(request)) : request.groups();
        var _ =
                MultiGroupRequests.executeAll(
                                call,
                                requested,
                                group ->
                                        checkMember(group, call)
                                                .thenCompose(
                                                        error -> fetch(group, error, isById, call)),
                                OffsetFetchHandler::errorResult)
                        .thenAccept(
                                found ->
                                        call.respond(
                                                isSingle
                                                        ? singleResponse(
                                                                found.getFirst(),
                                                                request,
                                                                call.version())
                                                        : new OffsetFetchResponseData()
                                                                .setGroups(found)));
    }

    /// Validates the member id and epoch that a consumer-protocol member sends, which must be
    /// current (KIP-848).
    private CompletionStage<Errors> checkMember(OffsetFetchRequestGroup requested, KafkaCall call) {
        if (requested.memberId() == null && requested.memberEpoch() < 0) {
            return CompletableFuture.completedStage(Errors.NONE);
        }
        // If the group cannot be described, the offset fetch that follows reports any error.
        return groups.describe(requested.groupId(), call.caller())
                .thenApply(group -> checkMember(requested, group))
                .exceptionally(_ -> Errors.NONE);
    }

    private static Errors checkMember(OffsetFetchRequestGroup requested, GroupSnapshot group) {
        if (!group.isConsumerProtocol()) {
            return Errors.NONE;
        }
        return group.members().stream()
                .map(GroupSnapshot.Member::state)
                .filter(member -> member.memberId().equals(requested.memberId()))
                .findFirst()
                .map(
                        member ->
                                member.epoch() == requested.memberEpoch()
                                        ? Errors.NONE
                                        : Errors.STALE_MEMBER_EPOCH)
                .orElse(Errors.UNKNOWN_MEMBER_ID);
    }

    private CompletionStage<OffsetFetchResponseGroup> fetch(
            OffsetFetchRequestGroup requested, Errors memberError, boolean isById, KafkaCall call) {
        if (memberError != Errors.NONE) {
            return CompletableFuture.completedStage(errorResult(requested, memberError));
        }
        return groups.fetchOffsets(requested.groupId(), call.caller())
                .thenApply(offsets -> response(requested, offsets, isById));
    }

    private static OffsetFetchResponseGroup errorResult(
            OffsetFetchRequestGroup requested, Errors error) {
        return new OffsetFetchResponseGroup()
                .setGroupId(requested.groupId())
                .setErrorCode(error.code());
    }

    /// Converts a single-group request (before version 8) to the batched form.
    private static OffsetFetchRequestGroup group(OffsetFetchRequestData request) {
        var topics = request.topics();
        return new OffsetFetchRequestGroup()
                .setGroupId(request.groupId())
                .setTopics(
                        topics == null
                                ? null
                                : topics.stream()
                                        .map(
                                                topic ->
                                                        new OffsetFetchRequestTopics()
                                                                .setName(topic.name())
                                                                .setPartitionIndexes(
                                                                        topic.partitionIndexes()))
                                        .toList());
    }

    private OffsetFetchResponseGroup response(
            OffsetFetchRequestGroup requested,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            boolean isById) {
        var image = node.image();
        var response = new OffsetFetchResponseGroup().setGroupId(requested.groupId());
        @Nullable List<OffsetFetchRequestTopics> requestedTopics = requested.topics();
        if (requestedTopics == null) {
            byTopic(offsets)
                    .forEach(
                            (topicId, committedOffsets) ->
                                    image.topics()
                                            .topic(topicId)
                                            .ifPresent(
                                                    topic ->
                                                            response.topics()
                                                                    .add(
                                                                            topicResponse(
                                                                                    topic,
                                                                                    committedOffsets))));
            return response;
        }
        for (var topic : requestedTopics) {
            var found = find(image, topic, isById);
            var result =
                    new OffsetFetchResponseTopics()
                            .setName(topic.name())
                            .setTopicId(topic.topicId());
            response.topics().add(result);
            for (int number : topic.partitionIndexes()) {
                var committed =
                        found.map(
                                each -> offsets.get(new TopicIdPartition(each.topicId(), number)));
                var partitionResponse = partition(number, committed.orElse(null));
                result.partitions()
                        .add(
                                isById && found.isEmpty()
                                        ? partitionResponse.setErrorCode(
                                                Errors.UNKNOWN_TOPIC_ID.code())
                                        : partitionResponse);
            }
        }
        return response;
    }

    private static Optional<TopicImage> find(
            ClusterImage image, OffsetFetchRequestTopics topic, boolean isById) {
        return isById
                ? image.topics().topic(KafkaUuids.toJava(topic.topicId()))
                : image.topics().topic(topic.name());
    }

    private static Map<UUID, SortedMap<Integer, CommittedOffset>> byTopic(
            SortedMap<TopicIdPartition, CommittedOffset> offsets) {
        var byTopic = new TreeMap<UUID, SortedMap<Integer, CommittedOffset>>();
        offsets.forEach(
                (partition, offset) ->
                        byTopic.computeIfAbsent(partition.topicId(), _ -> new TreeMap<>())
                                .put(partition.partition(), offset));
        return byTopic;
    }

    private static OffsetFetchResponseTopics topicResponse(
            TopicImage topic, SortedMap<Integer, CommittedOffset> committedOffsets) {
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setTopicId(KafkaUuids.toKafka(topic.topicId()))
                .setPartitions(
                        committedOffsets.entrySet().stream()
                                .map(each -> partition(each.getKey(), each.getValue()))
                                .toList());
    }

    private static OffsetFetchResponsePartitions partition(
            int number, @Nullable CommittedOffset committed) {
        var result = new OffsetFetchResponsePartitions().setPartitionIndex(number).setMetadata("");
        return committed == null
                ? result.setCommittedOffset(-1)
                : result.setCommittedOffset(committed.offset())
                        .setCommittedLeaderEpoch(committed.leaderEpoch().orElse(-1))
                        .setMetadata(committed.metadata());
    }

    /// Repeats a group's error for each requested partition. Without a field for that error, an
    /// empty response would mean that nothing was committed.
    private static List<OffsetFetchResponseTopics> errorTopics(
            OffsetFetchRequestData request, short errorCode) {
        var topics = new ArrayList<OffsetFetchResponseTopics>();
        for (var topic : request.topics()) {
            topics.add(
                    new OffsetFetchResponseTopics()
                            .setName(topic.name())
                            .setPartitions(
                                    topic.partitionIndexes().stream()
                                            .map(
                                                    number ->
                                                            partition(number, null)
                                                                    .setErrorCode(errorCode))
                                            .toList()));
        }
        return topics;
    }

    private static OffsetFetchResponseData singleResponse(
            OffsetFetchResponseGroup group, OffsetFetchRequestData request, short version) {
        var response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        boolean isErrorLost =
                group.errorCode() != Errors.NONE.code() && version < FIRST_WITH_GROUP_ERROR;
        for (var topic : isErrorLost ? errorTopics(request, group.errorCode()) : group.topics()) {
            var result = new OffsetFetchResponseTopic().setName(topic.name());
            response.topics().add(result);
            for (var partition : topic.partitions()) {
                result.partitions()
                        .add(
                                new OffsetFetchResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setCommittedOffset(partition.committedOffset())
                                        .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                        .setMetadata(partition.metadata())
                                        .setErrorCode(partition.errorCode()));
            }
        }
        return response;
    }
}
