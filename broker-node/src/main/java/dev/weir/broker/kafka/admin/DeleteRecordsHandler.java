// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.admin.DeleteRecordsOutcome;
import dev.weir.broker.service.admin.DeleteRecordsService;
import dev.weir.broker.service.admin.DeleteRecordsService.PartitionRequest;

import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/// Handles Kafka's DeleteRecords request, which deletes a partition's records below a given offset.
record DeleteRecordsHandler(DeleteRecordsService records)
        implements KafkaApiHandler<DeleteRecordsRequestData> {

    /// The request for one partition and its entry in the response.
    private record PartitionDeletion(
            PartitionRequest request, DeleteRecordsPartitionResult result) {}

    @Override
    public void handle(DeleteRecordsRequestData request, KafkaCall call) {
        var response = new DeleteRecordsResponseData();
        var parts = new ArrayList<PartitionDeletion>();
        for (var topic : offsets(request).entrySet()) {
            var topicResult = new DeleteRecordsTopicResult().setName(topic.getKey());
            response.topics().add(topicResult);
            for (var partition : topic.getValue().entrySet()) {
                var result =
                        new DeleteRecordsPartitionResult()
                                .setPartitionIndex(partition.getKey())
                                .setLowWatermark(-1);
                topicResult.partitions().add(result);
                var key =
                        new RequestedPartition(
                                new RequestedTopic.ByName(topic.getKey()), partition.getKey());
                parts.add(
                        new PartitionDeletion(
                                new PartitionRequest(
                                        key, new ReadStartPosition.At(partition.getValue())),
                                result));
            }
        }
        var caller = AdminBatch.caller(call, request.timeoutMs());
        // Submit all valid partitions as one metadata change, which takes one quorum round trip. If
        // that fails as a whole, retry each partition separately.
        new AdminBatch<List<PartitionDeletion>, Boolean>(
                        all -> delete(rejectInvalid(all, caller), caller), (_, _) -> false)
                .execute(
                        call,
                        List.of(parts),
                        done -> {
                            if (done.getFirst()) {
                                call.respond(response);
                            } else {
                                new AdminBatch<PartitionDeletion, Boolean>(
                                                part -> delete(List.of(part), caller),
                                                DeleteRecordsHandler::setError)
                                        .executeAndRespond(call, parts, _ -> response);
                            }
                        });
    }

    /// Returns the offsets by topic and partition. If a partition appears more than once, the last
    /// entry wins.
    private static Map<String, Map<Integer, Long>> offsets(DeleteRecordsRequestData request) {
        var offsets = new LinkedHashMap<String, Map<Integer, Long>>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                offsets.computeIfAbsent(topic.name(), _ -> new LinkedHashMap<>())
                        .put(partition.partitionIndex(), partition.offset());
            }
        }
        return offsets;
    }

    /// Sets the error of each invalid partition and returns the others.
    private List<PartitionDeletion> rejectInvalid(
            List<PartitionDeletion> parts, RequestContext caller) {
        var valid = new ArrayList<PartitionDeletion>();
        for (var part : parts) {
            try {
                records.validate(part.request(), caller);
                valid.add(part);
            } catch (ApiException e) {
                setError(part, KafkaAdminError.of(e));
            }
        }
        return valid;
    }

    /// Deletes the records and fills in each partition's result.
    ///
    /// @throws ApiException if the request for any partition is invalid
    private CompletionStage<Boolean> delete(List<PartitionDeletion> parts, RequestContext caller) {
        return records.delete(parts.stream().map(PartitionDeletion::request).toList(), caller)
                .thenApply(
                        outcomes -> {
                            for (int i = 0; i < outcomes.size(); i++) {
                                fill(parts.get(i).result(), outcomes.get(i));
                            }
                            return true;
                        });
    }

    private static void fill(DeleteRecordsPartitionResult result, DeleteRecordsOutcome outcome) {
        switch (outcome) {
            case DeleteRecordsOutcome.Deleted deleted ->
                    result.setLowWatermark(deleted.logStartOffset());
            case DeleteRecordsOutcome.Rejected rejected ->
                    result.setErrorCode(KafkaAdminError.of(rejected.error()).code());
        }
    }

    private static boolean setError(PartitionDeletion part, KafkaAdminError error) {
        if (error.error() == Errors.INVALID_REQUEST && part.result().partitionIndex() < 0) {
            part.result().setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            return true;
        }
        // The service rejects an offset below -1 as malformed; for Kafka it is out of range.
        boolean isOutOfRange =
                error.error() == Errors.INVALID_REQUEST
                        && part.request().before() instanceof ReadStartPosition.At(long offset)
                        && offset < -1;
        part.result()
                .setErrorCode(
                        isOutOfRange ? Errors.OFFSET_OUT_OF_RANGE.code() : error.asLookup().code());
        return true;
    }
}
