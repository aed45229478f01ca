// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import dev.weir.api.internal.v1.CommitInTransactionRequest;
import dev.weir.api.internal.v1.SkippedRangeValue;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.FetchOffsetsResponse;
import dev.weir.api.v1.SkippedRecordsRef;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.broker.service.group.model.ExpectedOffset;
import dev.weir.broker.service.group.model.FetchedOffset;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.model.SkipAcknowledgement;
import dev.weir.broker.service.group.model.TransactionalOffsetCommit;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Converts consumer group offsets to and from protobuf: responses to offset fetches, transactional
/// offset commits that one node forwards to another, and skipped records.
public final class GroupOffsetMessages {

    private GroupOffsetMessages() {}

    static CommitInTransactionRequest toMessage(
            TransactionalOffsetCommit commit, Map<TopicIdPartition, CommittedOffset> offsets) {
        var request =
                CommitInTransactionRequest.newBuilder()
                        .setTransactionalId(commit.transactionalId())
                        .setProducerId(commit.producer().producerId())
                        .setProducerEpoch(commit.producer().epoch())
                        .setGroup(commit.group())
                        .setMemberId(commit.member().memberId())
                        .setMemberEpoch(commit.member().generation());
        offsets.forEach(
                (id, offset) ->
                        request.addOffsets(
                                GroupMembershipMessages.offset(
                                        TopicRefs.ref(id.topicId()), id.partition(), offset)));
        return request.build();
    }

    /// Converts a commit that another node has forwarded.
    public static TransactionalOffsetCommit fromMessage(CommitInTransactionRequest request) {
        return new TransactionalOffsetCommit(
                request.getTransactionalId(),
                new ProducerIdentity(request.getProducerId(), (short) request.getProducerEpoch()),
                request.getGroup(),
                TransactionalOffsetCommit.member(request.getMemberId(), request.getMemberEpoch()),
                GroupMembershipMessages.offsets(request.getOffsetsList()));
    }

    public static SkippedRangeValue toMessage(SkippedRange range) {
        return SkippedRangeValue.newBuilder()
                .setStartOffset(range.startOffset())
                .setEndOffset(range.endOffset())
                .setRecords(range.records())
                .build();
    }

    public static SkippedRange fromMessage(SkippedRangeValue value) {
        return value.getEndOffset() == 0
                ? SkippedRange.NONE
                : new SkippedRange(
                        value.getStartOffset(), value.getEndOffset(), value.getRecords());
    }

    public static List<SkipAcknowledgement> acknowledgements(List<SkippedRecordsRef> refs) {
        return refs.stream()
                .map(
                        each ->
                                new SkipAcknowledgement(
                                        each.getGroup(),
                                        new RequestedPartition(
                                                TopicRefs.key(each.getTopic()),
                                                each.getPartition()),
                                        each.getEndOffset()))
                .toList();
    }

    public static FetchOffsetsResponse toResponse(List<FetchedOffset> offsets) {
        var response = FetchOffsetsResponse.newBuilder();
        for (var each : offsets) {
            var offset =
                    response.addOffsetsBuilder()
                            .setTopic(each.topic())
                            .setTopicId(TopicRefs.bytes(each.partition().topicId()))
                            .setPartition(each.partition().partition())
                            .setOffset(each.offset())
                            .setMetadata(each.metadata());
            each.leaderEpoch().ifPresent(offset::setLeaderEpoch);
        }
        return response.build();
    }

    static List<FetchedOffset> fromMessage(FetchOffsetsResponse response) {
        return response.getOffsetsList().stream()
                .map(
                        each ->
                                new FetchedOffset(
                                        each.getTopic(),
                                        new TopicIdPartition(
                                                TopicRefs.id(each.getTopicId()),
                                                each.getPartition()),
                                        each.getOffset(),
                                        GroupMembershipMessages.leaderEpoch(
                                                each.hasLeaderEpoch(), each.getLeaderEpoch()),
                                        each.getMetadata()))
                .toList();
    }

    /// Converts the preconditions of a request.
    public static List<ExpectedOffset> expected(CommitOffsetsRequest request) {
        return request.getExpectedList().stream()
                .map(
                        each ->
                                new ExpectedOffset(
                                        new RequestedPartition(
                                                TopicRefs.key(each.getTopic()),
                                                each.getPartition()),
                                        each.hasOffset()
                                                ? OptionalLong.of(each.getOffset())
                                                : OptionalLong.empty()))
                .toList();
    }

    /// Encodes the result of a reset.
    public static List<dev.weir.api.v1.OffsetChange> encodeChanges(List<OffsetChange> changes) {
        var messages = new ArrayList<dev.weir.api.v1.OffsetChange>();
        for (var change : changes) {
            var message =
                    dev.weir.api.v1.OffsetChange.newBuilder()
                            .setTopic(change.topic())
                            .setPartition(change.partition())
                            .setOffset(change.offset());
            change.previousOffset().ifPresent(message::setPreviousOffset);
            messages.add(message.build());
        }
        return messages;
    }

    /// Decodes the result of a reset.
    public static List<OffsetChange> decodeChanges(List<dev.weir.api.v1.OffsetChange> messages) {
        return messages.stream()
                .map(
                        each ->
                                new OffsetChange(
                                        each.getTopic(),
                                        each.getPartition(),
                                        each.hasPreviousOffset()
                                                ? OptionalLong.of(each.getPreviousOffset())
                                                : OptionalLong.empty(),
                                        each.getOffset()))
                .toList();
    }
}
