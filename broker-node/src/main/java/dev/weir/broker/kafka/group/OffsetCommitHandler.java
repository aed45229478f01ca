// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.group.GroupOffsetService.CommitResult;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.OffsetToSet;

import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.OptionalInt;
import java.util.function.BiFunction;

/// Handles `OffsetCommit`: stores a group's offsets on behalf of a member, or of a client that is
/// not a member, such as an admin tool.
record OffsetCommitHandler(GroupService groups)
        implements KafkaApiHandler<OffsetCommitRequestData> {

    private static final int FIRST_WITH_GROUP_NOT_FOUND = 9;
    private static final int FIRST_WITH_MEMBER_EPOCH = 9;
    private static final int FIRST_WITH_IDS = 10;

    @Override
    public void handle(OffsetCommitRequestData request, KafkaCall call) {
        boolean isById = call.version() >= FIRST_WITH_IDS;
        long nowMs = System.currentTimeMillis();
        var offsets = new ArrayList<OffsetToSet>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                var offset =
                        offset(
                                partition.committedOffset(),
                                partition.committedLeaderEpoch(),
                                partition.committedMetadata(),
                                nowMs);
                offsets.add(new OffsetToSet(key(topic, partition, isById), offset));
            }
        }
        var identity =
                GroupMemberFields.identity(
                        request.memberId(),
                        request.groupInstanceId(),
                        request.generationIdOrMemberEpoch());
        boolean isFromAdminTool = identity.generation() < 0 && AdminToolDetector.isAdminTool(call);
        var _ =
                groups.offsets()
                        .commit(
                                request.groupId(),
                                identity,
                                call.version() >= FIRST_WITH_MEMBER_EPOCH,
                                offsets,
                                isFromAdminTool,
                                call.caller())
                        .thenApply(result -> response(request, call.version(), result))
                        .exceptionally(
                                failure -> {
                                    var reason = GroupErrorMapper.of(failure);
                                    return response(request, (_, _) -> reason);
                                })
                        .thenAccept(call::respond);
    }

    private static RequestedPartition key(
            OffsetCommitRequestTopic topic,
            OffsetCommitRequestPartition partition,
            boolean isById) {
        var key =
                isById
                        ? new RequestedTopic.ById(KafkaUuids.toJava(topic.topicId()))
                        : new RequestedTopic.ByName(topic.name());
        return new RequestedPartition(key, partition.partitionIndex());
    }

    static CommittedOffset offset(long offset, int epoch, @Nullable String metadata, long nowMs) {
        return new CommittedOffset(
                offset,
                epoch < 0 ? OptionalInt.empty() : OptionalInt.of(epoch),
                GroupMemberFields.orEmpty(metadata),
                nowMs);
    }

    private static OffsetCommitResponseData response(
            OffsetCommitRequestData request, short version, CommitResult result) {
        var groupError = result.groupError().map(each -> code(each, version)).orElse(Errors.NONE);
        return response(
                request,
                (topic, partition) -> {
                    var reason =
                            result.errors().get(key(topic, partition, version >= FIRST_WITH_IDS));
                    var partitionError =
                            reason == null
                                    ? Errors.NONE
                                    : code(reason, partition.committedMetadata());
                    // Kafka checks the partition, then the member, then the metadata.
                    boolean takesPrecedence =
                            partitionError != Errors.NONE
                                    && partitionError != Errors.OFFSET_METADATA_TOO_LARGE;
                    return takesPrecedence || groupError == Errors.NONE
                            ? partitionError
                            : groupError;
                });
    }

    private static Errors code(ClassicGroupError reason, short version) {
        if (reason == ClassicGroupError.COORDINATOR_FULL) {
            return Errors.INVALID_COMMIT_OFFSET_SIZE;
        }
        return reason == ClassicGroupError.UNKNOWN_GROUP && version < FIRST_WITH_GROUP_NOT_FOUND
                ? Errors.ILLEGAL_GENERATION
                : GroupErrorMapper.of(reason);
    }

    /// Maps the error of one partition, whose offset was to be committed with `metadata`.
    static Errors code(ApiError reason, @Nullable String metadata) {
        boolean isMetadataTooLarge =
                GroupMemberFields.orEmpty(metadata).length() > GroupApiErrors.MAX_METADATA_LENGTH;
        if (reason.reason() == ErrorReason.INVALID_REQUEST && isMetadataTooLarge) {
            return Errors.OFFSET_METADATA_TOO_LARGE;
        }
        return reason.reason() == ErrorReason.FENCED_MEMBER_EPOCH
                ? Errors.STALE_MEMBER_EPOCH
                : KafkaErrors.ofLookup(reason);
    }

    private static OffsetCommitResponseData response(
            OffsetCommitRequestData request,
            BiFunction<OffsetCommitRequestTopic, OffsetCommitRequestPartition, Errors> code) {
        var response = new OffsetCommitResponseData();
        for (var topic : request.topics()) {
            if (topic.partitions().isEmpty()) {
                continue;
            }
            var topicResponse =
                    new OffsetCommitResponseTopic()
                            .setName(topic.name())
                            .setTopicId(topic.topicId());
            response.topics().add(topicResponse);
            for (var partition : topic.partitions()) {
                topicResponse
                        .partitions()
                        .add(
                                new OffsetCommitResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(code.apply(topic, partition).code()));
            }
        }
        return response;
    }
}
