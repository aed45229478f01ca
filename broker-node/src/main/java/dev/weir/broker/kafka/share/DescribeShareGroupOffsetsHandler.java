// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.group.MultiGroupRequests;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.broker.service.share.model.ShareGroupDetails.Backlog;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Handles `DescribeShareGroupOffsets`: returns the oldest unfinished offset and the lag (KIP-1226)
/// of share groups in each partition. As in Kafka, a group, topic or partition that does not exist
/// has no offsets, which is not an error.
record DescribeShareGroupOffsetsHandler(ShareAdminService admin, MetadataReadService metadata)
        implements KafkaApiHandler<DescribeShareGroupOffsetsRequestData> {

    private static final int UNKNOWN = -1;

    /// A group's progress in one partition.
    ///
    /// @param backlog null if the partition's leader did not respond
    private record Progress(String topic, long startOffset, @Nullable Backlog backlog) {}

    @Override
    public void handle(DescribeShareGroupOffsetsRequestData request, KafkaCall call) {
        var entries = new LinkedHashMap<String, DescribeShareGroupOffsetsRequestGroup>();
        request.groups().forEach(entry -> entries.putIfAbsent(entry.groupId(), entry));
        MultiGroupRequests.respond(
                call,
                entries.keySet(),
                name -> describe(Objects.requireNonNull(entries.get(name)), call),
                (name, error) -> errorResult(name, ShareFailure.of(error)),
                new DescribeShareGroupOffsetsResponseData()::setGroups);
    }

    private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describe(
            DescribeShareGroupOffsetsRequestGroup entry, KafkaCall call) {
        return admin.describe(entry.groupId(), true, call.caller())
                .thenApply(details -> result(entry, progress(details), call))
                .exceptionally(
                        cause -> {
                            var failure = ShareFailure.ofCoordinator(cause);
                            return failure.error() == Errors.GROUP_ID_NOT_FOUND
                                    ? result(entry, Map.of(), call)
                                    : errorResult(entry.groupId(), failure);
                        });
    }

    private static Map<TopicIdPartition, Progress> progress(ShareGroupDetails details) {
        var progress = new TreeMap<TopicIdPartition, Progress>();
        for (var state : details.group().partitions()) {
            long startOffset = state.nextOffset() < 0 ? UNKNOWN : state.startOffset();
            progress.put(
                    state.id(),
                    new Progress(state.topic(), startOffset, details.backlogs().get(state.id())));
        }
        return progress;
    }

    private DescribeShareGroupOffsetsResponseGroup result(
            DescribeShareGroupOffsetsRequestGroup entry,
            Map<TopicIdPartition, Progress> progress,
            KafkaCall call) {
        var view = metadata.view(call.caller());
        var topics =
                entry.topics() == null
                        ? allTopics(progress)
                        : entry.topics().stream()
                                .map(topic -> requestedTopic(topic, progress, view))
                                .toList();
        return new DescribeShareGroupOffsetsResponseGroup()
                .setGroupId(entry.groupId())
                .setTopics(topics);
    }

    private static List<DescribeShareGroupOffsetsResponseTopic> allTopics(
            Map<TopicIdPartition, Progress> progress) {
        var topics = new TreeMap<String, DescribeShareGroupOffsetsResponseTopic>();
        progress.forEach(
                (id, found) -> {
                    var topic =
                            topics.computeIfAbsent(
                                    found.topic(),
                                    _ -> new DescribeShareGroupOffsetsResponseTopic());
                    topic.setTopicName(found.topic()).setTopicId(KafkaUuids.toKafka(id.topicId()));
                    topic.partitions().add(partition(id.partition(), found));
                });
        return List.copyOf(topics.values());
    }

    private static DescribeShareGroupOffsetsResponseTopic requestedTopic(
            DescribeShareGroupOffsetsRequestTopic requested,
            Map<TopicIdPartition, Progress> progress,
            MetadataView view) {
        var topic =
                new DescribeShareGroupOffsetsResponseTopic().setTopicName(requested.topicName());
        var error = Errors.NONE;
        try {
            var found = view.topic(new RequestedTopic.ByName(requested.topicName()));
            topic.setTopicId(KafkaUuids.toKafka(found.topicId()));
        } catch (ApiException e) {
            if (e.error().reason() == ErrorReason.ACL_DENIED) {
                error = Errors.TOPIC_AUTHORIZATION_FAILED;
            }
        }
        var topicId = KafkaUuids.toJava(topic.topicId());
        for (int number : requested.partitions()) {
            var found = progress.get(new TopicIdPartition(topicId, number));
            topic.partitions().add(partition(number, found).setErrorCode(error.code()));
        }
        return topic;
    }

    private static DescribeShareGroupOffsetsResponsePartition partition(
            int number, @Nullable Progress progress) {
        var partition =
                new DescribeShareGroupOffsetsResponsePartition()
                        .setPartitionIndex(number)
                        .setStartOffset(progress == null ? UNKNOWN : progress.startOffset());
        var backlog = progress == null ? null : progress.backlog();
        return backlog == null
                ? partition.setLag(UNKNOWN)
                : partition.setLag(backlog.lag()).setLeaderEpoch(backlog.leaderEpoch());
    }

    private static DescribeShareGroupOffsetsResponseGroup errorResult(
            String name, ShareFailure failure) {
        return new DescribeShareGroupOffsetsResponseGroup()
                .setGroupId(name)
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }
}
