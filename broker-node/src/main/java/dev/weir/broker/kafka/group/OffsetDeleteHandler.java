// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.LocalGroupService;
import dev.weir.broker.group.classic.core.ConsumerProtocolParser;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Handles `OffsetDelete` (KIP-496): deletes a group's committed offsets for topics to which no
/// member is subscribed.
public final class OffsetDeleteHandler implements KafkaApiHandler<OffsetDeleteRequestData> {

    private final LocalGroupService groups;
    private final KafkaClusterView node;

    public OffsetDeleteHandler(LocalGroupService groups, KafkaClusterView node) {
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(OffsetDeleteRequestData request, KafkaCall call) {
        // Clients look up the coordinator again only after a top-level error.
        var _ =
                MultiGroupRequests.execute(() -> groups.describe(request.groupId(), call.caller()))
                        .thenCompose(group -> delete(group, request, call))
                        .exceptionally(failure -> errorResponse(GroupErrorMapper.of(failure)))
                        .thenAccept(call::respond);
    }

    private static OffsetDeleteResponseData errorResponse(Errors error) {
        return new OffsetDeleteResponseData().setErrorCode(error.code());
    }

    private CompletionStage<OffsetDeleteResponseData> delete(
            GroupSnapshot group, OffsetDeleteRequestData request, KafkaCall call) {
        if (!group.members().isEmpty()
                && !KafkaGroupStates.protocolType(group)
                        .equals(ConsumerProtocolParser.PROTOCOL_TYPE)) {
            return CompletableFuture.completedStage(errorResponse(Errors.NON_EMPTY_GROUP));
        }
        var topics =
                request.topics().stream()
                        .filter(topic -> !topic.partitions().isEmpty())
                        .map(topic -> MultiGroupRequests.execute(() -> delete(group, topic, call)))
                        .toList();
        return CompletableFuture.allOf(topics.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var response = new OffsetDeleteResponseData();
                            topics.forEach(topic -> response.topics().add(topic.join()));
                            return response;
                        });
    }

    /// Deletes the offsets for one topic. The returned stage fails if an error applies to the whole
    /// group.
    private CompletionStage<OffsetDeleteResponseTopic> delete(
            GroupSnapshot group, OffsetDeleteRequestTopic requested, KafkaCall call) {
        var topic = node.image().topics().topic(requested.name()).orElse(null);
        if (topic == null) {
            return CompletableFuture.completedStage(response(requested, List.of(), Errors.NONE));
        }
        var existing =
                requested.partitions().stream()
                        .map(OffsetDeleteRequestPartition::partitionIndex)
                        .filter(number -> number >= 0 && number < topic.partitions().size())
                        .toList();
        if (group.subscribed().contains(new TopicIdPartition(topic.topicId(), 0))) {
            return CompletableFuture.completedStage(
                    response(requested, existing, Errors.GROUP_SUBSCRIBED_TO_TOPIC));
        }
        return groups.deleteOffsets(group.name(), topic, existing, call.caller())
                .thenApply(_ -> response(requested, existing, Errors.NONE))
                .exceptionallyCompose(
                        failure ->
                                GroupErrorMapper.of(failure) == Errors.NON_EMPTY_GROUP
                                        ? CompletableFuture.completedStage(
                                                response(
                                                        requested,
                                                        existing,
                                                        Errors.GROUP_SUBSCRIBED_TO_TOPIC))
                                        : CompletableFuture.failedStage(failure));
    }

    /// Builds a topic's result, with `code` for the partitions that exist and
    /// `UNKNOWN_TOPIC_OR_PARTITION` for the others.
    private static OffsetDeleteResponseTopic response(
            OffsetDeleteRequestTopic topic, List<Integer> existing, Errors code) {
        var known = Set.copyOf(existing);
        var response = new OffsetDeleteResponseTopic().setName(topic.name());
        for (var partition : topic.partitions()) {
            var error =
                    known.contains(partition.partitionIndex())
                            ? code
                            : Errors.UNKNOWN_TOPIC_OR_PARTITION;
            response.partitions()
                    .add(
                            new OffsetDeleteResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(error.code()));
        }
        return response;
    }
}
