// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.DeletionOutcome;
import dev.weir.broker.admin.RecordDeletions;
import dev.weir.broker.admin.RecordDeletions.Wanted;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.TopicKey;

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

/// Deletes the oldest records of partitions.
public final class DeleteRecordsHandler implements Handler<DeleteRecordsRequestData> {

    private final RecordDeletions records;

    public DeleteRecordsHandler(RecordDeletions records) {
        this.records = records;
    }

    /// One partition, with its place in the answer.
    private record Part(Wanted wanted, DeleteRecordsPartitionResult place) {}

    @Override
    public void handle(DeleteRecordsRequestData request, Call call) {
        var response = new DeleteRecordsResponseData();
        var parts = new ArrayList<Part>();
        for (var topic : offsets(request).entrySet()) {
            var told = new DeleteRecordsTopicResult().setName(topic.getKey());
            response.topics().add(told);
            for (var partition : topic.getValue().entrySet()) {
                var place =
                        new DeleteRecordsPartitionResult()
                                .setPartitionIndex(partition.getKey())
                                .setLowWatermark(-1);
                told.partitions().add(place);
                var key = new PartitionKey(new TopicKey.ByName(topic.getKey()), partition.getKey());
                parts.add(new Part(new Wanted(key, new ReadStart.At(partition.getValue())), place));
            }
        }
        var caller = Parts.caller(call, request.timeoutMs());
        // The valid partitions are one metadata change, which takes one round of the quorum. If
        // that fails as a whole, each partition is requested alone.
        new Parts<List<Part>, Boolean>(
                        all -> delete(rejectInvalid(all, caller), caller), (_, _) -> false)
                .then(
                        call,
                        List.of(parts),
                        done -> {
                            if (done.getFirst()) {
                                call.answer(response);
                            } else {
                                new Parts<Part, Boolean>(
                                                one -> delete(List.of(one), caller),
                                                DeleteRecordsHandler::refused)
                                        .answer(call, parts, _ -> response);
                            }
                        });
    }

    /// Returns the offsets by topic and partition. The last entry for a partition counts.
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
    private List<Part> rejectInvalid(List<Part> parts, Caller caller) {
        var valid = new ArrayList<Part>();
        for (var part : parts) {
            try {
                records.validate(part.wanted(), caller);
                valid.add(part);
            } catch (ApiException e) {
                refused(part, Refused.of(e));
            }
        }
        return valid;
    }

    /// @throws ApiException if one of them cannot be asked for
    private CompletionStage<Boolean> delete(List<Part> parts, Caller caller) {
        return records.delete(parts.stream().map(Part::wanted).toList(), caller)
                .thenApply(
                        outcomes -> {
                            for (int i = 0; i < outcomes.size(); i++) {
                                fill(parts.get(i).place(), outcomes.get(i));
                            }
                            return true;
                        });
    }

    private static void fill(DeleteRecordsPartitionResult place, DeletionOutcome outcome) {
        switch (outcome) {
            case DeletionOutcome.Deleted deleted -> place.setLowWatermark(deleted.logStartOffset());
            case DeletionOutcome.Refused refused ->
                    place.setErrorCode(Refused.of(refused.error()).code());
        }
    }

    private static boolean refused(Part part, Refused why) {
        if (why.error() == Errors.INVALID_REQUEST && part.place().partitionIndex() < 0) {
            part.place().setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            return true;
        }
        // The service rejects an offset below -1 as malformed; for Kafka it is out of range.
        boolean isOutOfRange =
                why.error() == Errors.INVALID_REQUEST
                        && part.wanted().before() instanceof ReadStart.At(long offset)
                        && offset < -1;
        part.place()
                .setErrorCode(
                        isOutOfRange ? Errors.OFFSET_OUT_OF_RANGE.code() : why.asLookup().code());
        return true;
    }
}
