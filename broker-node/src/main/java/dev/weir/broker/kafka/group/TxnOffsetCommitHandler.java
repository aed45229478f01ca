// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.model.OffsetToSet;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.function.BiFunction;

/// Handles `TxnOffsetCommit`: adds a group's offsets to a transaction. Versions before 3 do not
/// identify the group member, so they can fence a stale producer but not a stale member.
record TxnOffsetCommitHandler(GroupService groups)
        implements KafkaApiHandler<TxnOffsetCommitRequestData> {

    @Override
    public void handle(TxnOffsetCommitRequestData request, KafkaCall call) {
        long nowMs = System.currentTimeMillis();
        var offsets = new ArrayList<OffsetToSet>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                var offset =
                        OffsetCommitHandler.offset(
                                partition.committedOffset(),
                                partition.committedLeaderEpoch(),
                                partition.committedMetadata(),
                                nowMs);
                offsets.add(new OffsetToSet(key(topic, partition), offset));
            }
        }
        var commit =
                new TransactionalOffsetCommit(
                        request.transactionalId(),
                        new ProducerIdentity(request.producerId(), request.producerEpoch()),
                        request.groupId(),
                        GroupMemberFields.identity(
                                request.memberId(),
                                request.groupInstanceId(),
                                request.generationIdOrMemberEpoch()),
                        offsets);
        var _ =
                groups.offsets()
                        .commitEachInTransaction(commit, call.caller())
                        .thenApply(
                                errors ->
                                        response(
                                                request,
                                                (topic, partition) ->
                                                        code(
                                                                errors.get(key(topic, partition)),
                                                                partition)))
                        .exceptionally(
                                failure -> {
                                    var code = code(failure);
                                    return response(request, (_, _) -> code);
                                })
                        .thenAccept(call::respond);
    }

    private static RequestedPartition key(
            TxnOffsetCommitRequestTopic topic, TxnOffsetCommitRequestPartition partition) {
        return new RequestedPartition(
                new RequestedTopic.ByName(topic.name()), partition.partitionIndex());
    }

    private static Errors code(
            @Nullable ApiError error, TxnOffsetCommitRequestPartition partition) {
        return error == null
                ? Errors.NONE
                : OffsetCommitHandler.code(error, partition.committedMetadata());
    }

    /// Maps the failure of the whole request. Clients treat every code that they do not expect from
    /// this API as fatal.
    private static Errors code(Throwable failure) {
        if (!(Failures.unwrap(failure) instanceof ApiException rejection)) {
            return Errors.UNKNOWN_SERVER_ERROR;
        }
        return switch (rejection.error().reason()) {
            case ACL_DENIED -> KafkaErrors.of(rejection.error());
            // Clients report this code as fencing, after which applications create a new producer.
            case UNKNOWN_TRANSACTIONAL_ID -> Errors.INVALID_PRODUCER_EPOCH;
            // The only code that all clients retry at the same coordinator.
            case CONCURRENT_TRANSACTIONS, UNSTABLE_OFFSET_COMMIT, NODE_OVERLOADED ->
                    Errors.COORDINATOR_LOAD_IN_PROGRESS;
            // The application aborts after these, and processes the records again.
            case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
            case FENCED_MEMBER_EPOCH -> Errors.ILLEGAL_GENERATION;
            case MEMBER_MOVED -> Errors.FENCED_INSTANCE_ID;
            case GROUP_FULL -> Errors.INVALID_COMMIT_OFFSET_SIZE;
            default -> GroupErrorMapper.of(failure);
        };
    }

    private static TxnOffsetCommitResponseData response(
            TxnOffsetCommitRequestData request,
            BiFunction<TxnOffsetCommitRequestTopic, TxnOffsetCommitRequestPartition, Errors> code) {
        var response = new TxnOffsetCommitResponseData();
        for (var topic : request.topics()) {
            var result = new TxnOffsetCommitResponseTopic().setName(topic.name());
            response.topics().add(result);
            for (var partition : topic.partitions()) {
                result.partitions()
                        .add(
                                new TxnOffsetCommitResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(code.apply(topic, partition).code()));
            }
        }
        return response;
    }
}
