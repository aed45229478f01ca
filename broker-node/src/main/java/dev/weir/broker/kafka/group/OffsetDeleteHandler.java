// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.group.GroupService;

import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Map;

/// Handles `OffsetDelete` (KIP-496): deletes a group's committed offsets for topics to which no
/// member is subscribed.
record OffsetDeleteHandler(GroupService groups)
        implements KafkaApiHandler<OffsetDeleteRequestData> {

    @Override
    public void handle(OffsetDeleteRequestData request, KafkaCall call) {
        var partitions = new ArrayList<RequestedPartition>();
        for (var topic : request.topics()) {
            topic.partitions().forEach(partition -> partitions.add(key(topic, partition)));
        }
        // Clients look up the coordinator again only after a top-level error.
        var _ =
                groups.offsets()
                        .delete(request.groupId(), partitions, call.caller())
                        .thenApply(errors -> response(request, errors))
                        .exceptionally(
                                failure ->
                                        new OffsetDeleteResponseData()
                                                .setErrorCode(GroupErrorMapper.of(failure).code()))
                        .thenAccept(call::respond);
    }

    private static RequestedPartition key(
            OffsetDeleteRequestTopic topic, OffsetDeleteRequestPartition partition) {
        return new RequestedPartition(
                new RequestedTopic.ByName(topic.name()), partition.partitionIndex());
    }

    private static OffsetDeleteResponseData response(
            OffsetDeleteRequestData request, Map<RequestedPartition, ApiError> errors) {
        var response = new OffsetDeleteResponseData();
        for (var topic : request.topics()) {
            var result = new OffsetDeleteResponseTopic().setName(topic.name());
            for (var partition : topic.partitions()) {
                result.partitions()
                        .add(
                                new OffsetDeleteResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(
                                                code(errors.get(key(topic, partition))).code()));
            }
            if (!result.partitions().isEmpty()) {
                response.topics().add(result);
            }
        }
        return response;
    }

    private static Errors code(@Nullable ApiError error) {
        if (error == null) {
            return Errors.NONE;
        }
        return error.reason() == ErrorReason.GROUP_NOT_EMPTY
                ? Errors.GROUP_SUBSCRIBED_TO_TOPIC
                : KafkaErrors.ofLookup(error);
    }
}
