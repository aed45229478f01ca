// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.group.classic.core.ConsumerWork;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;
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

/// Forgets how far a group got in topics that no member reads.
public final class OffsetDeleteHandler implements Handler<OffsetDeleteRequestData> {

    private final OwnGroups groups;
    private final NodeView node;

    public OffsetDeleteHandler(OwnGroups groups, NodeView node) {
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(OffsetDeleteRequestData request, Call call) {
        // Clients look for another coordinator only if the error is the whole response's.
        var _ =
                Several.one(() -> groups.describe(request.groupId(), call.caller()))
                        .thenCompose(group -> delete(group, request, call))
                        .exceptionally(failure -> refused(GroupCodes.of(failure)))
                        .thenAccept(call::answer);
    }

    private static OffsetDeleteResponseData refused(Errors why) {
        return new OffsetDeleteResponseData().setErrorCode(why.code());
    }

    private CompletionStage<OffsetDeleteResponseData> delete(
            GroupSnapshot group, OffsetDeleteRequestData request, Call call) {
        if (!group.members().isEmpty()
                && !GroupStates.protocolType(group).equals(ConsumerWork.PROTOCOL_TYPE)) {
            return CompletableFuture.completedStage(refused(Errors.NON_EMPTY_GROUP));
        }
        var topics =
                request.topics().stream()
                        .filter(topic -> !topic.partitions().isEmpty())
                        .map(topic -> Several.one(() -> delete(group, topic, call)))
                        .toList();
        return CompletableFuture.allOf(topics.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> {
                            var response = new OffsetDeleteResponseData();
                            topics.forEach(topic -> response.topics().add(topic.join()));
                            return response;
                        });
    }

    /// @return fails if the error concerns the whole group
    private CompletionStage<OffsetDeleteResponseTopic> delete(
            GroupSnapshot group, OffsetDeleteRequestTopic asked, Call call) {
        var topic = node.image().topics().topic(asked.name()).orElse(null);
        if (topic == null) {
            return CompletableFuture.completedStage(response(asked, List.of(), Errors.NONE));
        }
        var existing =
                asked.partitions().stream()
                        .map(OffsetDeleteRequestPartition::partitionIndex)
                        .filter(number -> number >= 0 && number < topic.partitions().size())
                        .toList();
        if (group.subscribed().contains(new TopicIdPartition(topic.topicId(), 0))) {
            return CompletableFuture.completedStage(
                    response(asked, existing, Errors.GROUP_SUBSCRIBED_TO_TOPIC));
        }
        return groups.forget(group.name(), topic, existing, call.caller())
                .thenApply(_ -> response(asked, existing, Errors.NONE))
                .exceptionallyCompose(
                        failure ->
                                GroupCodes.of(failure) == Errors.NON_EMPTY_GROUP
                                        ? CompletableFuture.completedStage(
                                                response(
                                                        asked,
                                                        existing,
                                                        Errors.GROUP_SUBSCRIBED_TO_TOPIC))
                                        : CompletableFuture.failedStage(failure));
    }

    /// @param code for the partitions that exist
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
