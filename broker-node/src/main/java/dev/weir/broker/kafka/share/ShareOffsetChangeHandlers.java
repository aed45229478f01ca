// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.share.model.ShareAdminService;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Handles the requests that reset or delete the offsets of a share group without members.
record ShareOffsetChangeHandlers(ShareAdminService admin, MetadataReadService metadata) {

    /// Handles `AlterShareGroupOffsets`.
    void alter(AlterShareGroupOffsetsRequestData request, KafkaCall call) {
        var offsets = new ArrayList<ShareAdminService.StartOffset>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                offsets.add(
                        new ShareAdminService.StartOffset(
                                topic.topicName(),
                                partition.partitionIndex(),
                                partition.startOffset()));
            }
        }
        var _ =
                admin.resetOffsets(request.groupId(), offsets, call.caller())
                        .thenApply(
                                result ->
                                        altered(
                                                request,
                                                result.errors(),
                                                metadata.view(call.caller())))
                        .exceptionally(ShareOffsetChangeHandlers::notAltered)
                        .thenAccept(call::respond);
    }

    private static AlterShareGroupOffsetsResponseData altered(
            AlterShareGroupOffsetsRequestData request,
            Map<Integer, ApiError> errors,
            MetadataView view) {
        var response = new AlterShareGroupOffsetsResponseData();
        int index = 0;
        for (var topic : request.topics()) {
            var results =
                    new AlterShareGroupOffsetsResponseTopic()
                            .setTopicName(topic.topicName())
                            .setTopicId(topicId(view, topic.topicName()));
            for (var partition : topic.partitions()) {
                var result =
                        new AlterShareGroupOffsetsResponsePartition()
                                .setPartitionIndex(partition.partitionIndex());
                var error = errors.get(index++);
                if (error != null) {
                    result.setErrorCode(KafkaErrors.ofLookup(error).code())
                            .setErrorMessage(error.message());
                }
                results.partitions().add(result);
            }
            response.responses().add(results);
        }
        return response;
    }

    private static AlterShareGroupOffsetsResponseData notAltered(Throwable cause) {
        var failure = ShareFailure.ofCoordinator(cause);
        return new AlterShareGroupOffsetsResponseData()
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }

    /// Handles `DeleteShareGroupOffsets`.
    void delete(DeleteShareGroupOffsetsRequestData request, KafkaCall call) {
        var topics = request.topics().stream().map(topic -> topic.topicName()).toList();
        var _ =
                admin.deleteOffsets(request.groupId(), topics, call.caller())
                        .thenApply(errors -> deleted(topics, errors, metadata.view(call.caller())))
                        .exceptionally(ShareOffsetChangeHandlers::notDeleted)
                        .thenAccept(call::respond);
    }

    private static DeleteShareGroupOffsetsResponseData deleted(
            List<String> topics, Map<Integer, ApiError> errors, MetadataView view) {
        var response = new DeleteShareGroupOffsetsResponseData();
        for (int index = 0; index < topics.size(); index++) {
            var result = new DeleteShareGroupOffsetsResponseTopic().setTopicName(topics.get(index));
            var error = errors.get(index);
            if (error == null) {
                result.setTopicId(topicId(view, result.topicName()));
            } else {
                result.setErrorCode(KafkaErrors.ofLookup(error).code())
                        .setErrorMessage(error.message());
            }
            response.responses().add(result);
        }
        return response;
    }

    private static DeleteShareGroupOffsetsResponseData notDeleted(Throwable cause) {
        var failure = ShareFailure.ofCoordinator(cause);
        return new DeleteShareGroupOffsetsResponseData()
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }

    private static Uuid topicId(MetadataView view, String name) {
        return view.findTopic(name)
                .map(topic -> KafkaUuids.toKafka(topic.topicId()))
                .orElse(Uuid.ZERO_UUID);
    }
}
