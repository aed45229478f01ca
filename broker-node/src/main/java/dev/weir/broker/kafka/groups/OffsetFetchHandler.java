// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.NodeView;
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

/// Says how far groups got. Of a group that nobody knows that is nowhere, and no error.
public final class OffsetFetchHandler implements Handler<OffsetFetchRequestData> {

    private static final int FIRST_WITH_GROUP_ERROR = 2;
    private static final int FIRST_WITH_SEVERAL = 8;
    private static final int FIRST_WITH_IDS = 10;

    private final OwnGroups groups;
    private final NodeView node;

    public OffsetFetchHandler(OwnGroups groups, NodeView node) {
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(OffsetFetchRequestData request, Call call) {
        boolean isOne = call.version() < FIRST_WITH_SEVERAL;
        boolean isById = call.version() >= FIRST_WITH_IDS;
        var asked = isOne ? List.of(group(request)) : request.groups();
        var _ =
                Several.ask(
                                call,
                                asked,
                                group ->
                                        checkMember(group, call)
                                                .thenCompose(
                                                        error -> fetch(group, error, isById, call)),
                                OffsetFetchHandler::refused)
                        .thenAccept(
                                found ->
                                        call.answer(
                                                isOne
                                                        ? single(
                                                                found.getFirst(),
                                                                request,
                                                                call.version())
                                                        : new OffsetFetchResponseData()
                                                                .setGroups(found)));
    }

    /// A member of the consumer protocol sends its id and epoch, which must be current (KIP-848).
    private CompletionStage<Errors> checkMember(OffsetFetchRequestGroup asked, Call call) {
        if (asked.memberId() == null && asked.memberEpoch() < 0) {
            return CompletableFuture.completedStage(Errors.NONE);
        }
        // If the group cannot be described, the offset fetch that follows reports any error.
        return groups.describe(asked.groupId(), call.caller())
                .thenApply(group -> checkMember(asked, group))
                .exceptionally(_ -> Errors.NONE);
    }

    private static Errors checkMember(OffsetFetchRequestGroup asked, GroupSnapshot group) {
        if (!group.isConsumerProtocol()) {
            return Errors.NONE;
        }
        return group.members().stream()
                .map(GroupSnapshot.Member::state)
                .filter(member -> member.memberId().equals(asked.memberId()))
                .findFirst()
                .map(
                        member ->
                                member.epoch() == asked.memberEpoch()
                                        ? Errors.NONE
                                        : Errors.STALE_MEMBER_EPOCH)
                .orElse(Errors.UNKNOWN_MEMBER_ID);
    }

    private CompletionStage<OffsetFetchResponseGroup> fetch(
            OffsetFetchRequestGroup asked, Errors memberError, boolean isById, Call call) {
        if (memberError != Errors.NONE) {
            return CompletableFuture.completedStage(refused(asked, memberError));
        }
        return groups.offsets(asked.groupId(), call.caller())
                .thenApply(offsets -> response(asked, offsets, isById));
    }

    private static OffsetFetchResponseGroup refused(OffsetFetchRequestGroup asked, Errors why) {
        return new OffsetFetchResponseGroup().setGroupId(asked.groupId()).setErrorCode(why.code());
    }

    /// The only group of an older request, as newer ones have several.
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
            OffsetFetchRequestGroup asked,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            boolean isById) {
        var image = node.image();
        var response = new OffsetFetchResponseGroup().setGroupId(asked.groupId());
        @Nullable List<OffsetFetchRequestTopics> wanted = asked.topics();
        if (wanted == null) {
            byTopic(offsets)
                    .forEach(
                            (topicId, known) ->
                                    image.topics()
                                            .topic(topicId)
                                            .ifPresent(
                                                    topic ->
                                                            response.topics()
                                                                    .add(all(topic, known))));
            return response;
        }
        for (var topic : wanted) {
            var found = find(image, topic, isById);
            var told =
                    new OffsetFetchResponseTopics()
                            .setName(topic.name())
                            .setTopicId(topic.topicId());
            response.topics().add(told);
            for (int number : topic.partitionIndexes()) {
                var committed =
                        found.map(
                                each -> offsets.get(new TopicIdPartition(each.topicId(), number)));
                var place = partition(number, committed.orElse(null));
                told.partitions()
                        .add(
                                isById && found.isEmpty()
                                        ? place.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code())
                                        : place);
            }
        }
        return response;
    }

    private static Optional<TopicImage> find(
            ClusterImage image, OffsetFetchRequestTopics topic, boolean isById) {
        return isById
                ? image.topics().topic(Ids.uuid(topic.topicId()))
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

    private static OffsetFetchResponseTopics all(
            TopicImage topic, SortedMap<Integer, CommittedOffset> known) {
        return new OffsetFetchResponseTopics()
                .setName(topic.name())
                .setTopicId(Ids.kafka(topic.topicId()))
                .setPartitions(
                        known.entrySet().stream()
                                .map(each -> partition(each.getKey(), each.getValue()))
                                .toList());
    }

    private static OffsetFetchResponsePartitions partition(
            int number, @Nullable CommittedOffset committed) {
        var told = new OffsetFetchResponsePartitions().setPartitionIndex(number).setMetadata("");
        return committed == null
                ? told.setCommittedOffset(-1)
                : told.setCommittedOffset(committed.offset())
                        .setCommittedLeaderEpoch(committed.leaderEpoch().orElse(-1))
                        .setMetadata(committed.metadata());
    }

    /// Repeats a group's error for each requested partition. Without a field for that error, an
    /// empty response would mean that nothing was committed.
    private static List<OffsetFetchResponseTopics> failed(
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

    private static OffsetFetchResponseData single(
            OffsetFetchResponseGroup group, OffsetFetchRequestData request, short version) {
        var response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        boolean isErrorLost =
                group.errorCode() != Errors.NONE.code() && version < FIRST_WITH_GROUP_ERROR;
        for (var topic : isErrorLost ? failed(request, group.errorCode()) : group.topics()) {
            var told = new OffsetFetchResponseTopic().setName(topic.name());
            response.topics().add(told);
            for (var partition : topic.partitions()) {
                told.partitions()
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
