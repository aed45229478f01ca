// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.GroupAdmin;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.Memberships;
import dev.weir.broker.group.Memberships.CommitAnswer;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.TopicKey;

import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.OptionalInt;
import java.util.function.BiFunction;

/// A member, or a program without membership, says how far a group got.
public final class OffsetCommitHandler implements Handler<OffsetCommitRequestData> {

    private static final int FIRST_WITH_GROUP_NOT_FOUND = 9;
    private static final int FIRST_WITH_MEMBER_EPOCH = 9;
    private static final int FIRST_WITH_IDS = 10;

    private final Memberships groups;

    public OffsetCommitHandler(Memberships groups) {
        this.groups = groups;
    }

    @Override
    public void handle(OffsetCommitRequestData request, Call call) {
        boolean isById = call.version() >= FIRST_WITH_IDS;
        long nowMs = System.currentTimeMillis();
        var wanted = new ArrayList<GroupAdmin.OffsetToSet>();
        for (var topic : request.topics()) {
            for (var partition : topic.partitions()) {
                wanted.add(
                        new GroupAdmin.OffsetToSet(
                                key(topic, partition, isById), offset(partition, nowMs)));
            }
        }
        var who =
                Members.who(
                        request.memberId(),
                        request.groupInstanceId(),
                        request.generationIdOrMemberEpoch());
        var _ =
                Several.one(
                                () ->
                                        groups.commit(
                                                request.groupId(),
                                                who,
                                                call.version() >= FIRST_WITH_MEMBER_EPOCH,
                                                wanted,
                                                call.caller()))
                        .thenApply(answer -> response(request, call.version(), answer))
                        .exceptionally(
                                failure -> {
                                    var why = GroupCodes.of(failure);
                                    return response(request, (_, _) -> why);
                                })
                        .thenAccept(call::answer);
    }

    private static PartitionKey key(
            OffsetCommitRequestTopic topic,
            OffsetCommitRequestPartition partition,
            boolean isById) {
        var key =
                isById
                        ? new TopicKey.ById(Ids.uuid(topic.topicId()))
                        : new TopicKey.ByName(topic.name());
        return new PartitionKey(key, partition.partitionIndex());
    }

    private static CommittedOffset offset(OffsetCommitRequestPartition partition, long nowMs) {
        int epoch = partition.committedLeaderEpoch();
        return new CommittedOffset(
                partition.committedOffset(),
                epoch < 0 ? OptionalInt.empty() : OptionalInt.of(epoch),
                Members.text(partition.committedMetadata()),
                nowMs);
    }

    private static OffsetCommitResponseData response(
            OffsetCommitRequestData request, short version, CommitAnswer answer) {
        var byPartition =
                switch (answer) {
                    case CommitAnswer.Refused(_, var invalid) -> invalid;
                    case CommitAnswer.Taken(var refused) -> refused;
                };
        var ofGroup =
                answer instanceof CommitAnswer.Refused(var why, _)
                        ? code(why, version)
                        : Errors.NONE;
        return response(
                request,
                (topic, partition) -> {
                    var why = byPartition.get(key(topic, partition, version >= FIRST_WITH_IDS));
                    var own = why == null ? Errors.NONE : code(why, partition);
                    // Kafka checks the partition, then the member, then the metadata.
                    boolean isFirst = own != Errors.NONE && own != Errors.OFFSET_METADATA_TOO_LARGE;
                    return isFirst || ofGroup == Errors.NONE ? own : ofGroup;
                });
    }

    private static Errors code(ClassicRefusal why, short version) {
        if (why == ClassicRefusal.COORDINATOR_FULL) {
            return Errors.INVALID_COMMIT_OFFSET_SIZE;
        }
        return why == ClassicRefusal.UNKNOWN_GROUP && version < FIRST_WITH_GROUP_NOT_FOUND
                ? Errors.ILLEGAL_GENERATION
                : GroupCodes.of(why);
    }

    private static Errors code(ApiError why, OffsetCommitRequestPartition partition) {
        boolean isWordy =
                Members.text(partition.committedMetadata()).length()
                        > GroupErrors.METADATA_LENGTH_MAX;
        if (why.reason() == ErrorReason.INVALID_REQUEST && isWordy) {
            return Errors.OFFSET_METADATA_TOO_LARGE;
        }
        return why.reason() == ErrorReason.FENCED_MEMBER_EPOCH
                ? Errors.STALE_MEMBER_EPOCH
                : KafkaErrors.ofLookup(why);
    }

    private static OffsetCommitResponseData response(
            OffsetCommitRequestData request,
            BiFunction<OffsetCommitRequestTopic, OffsetCommitRequestPartition, Errors> code) {
        var response = new OffsetCommitResponseData();
        for (var topic : request.topics()) {
            if (topic.partitions().isEmpty()) {
                continue;
            }
            var told =
                    new OffsetCommitResponseTopic()
                            .setName(topic.name())
                            .setTopicId(topic.topicId());
            response.topics().add(told);
            for (var partition : topic.partitions()) {
                told.partitions()
                        .add(
                                new OffsetCommitResponsePartition()
                                        .setPartitionIndex(partition.partitionIndex())
                                        .setErrorCode(code.apply(topic, partition).code()));
            }
        }
        return response;
    }
}
