// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.DescribeShareGroupResponse;
import dev.weir.api.v1.ListShareGroupsResponse;
import dev.weir.api.v1.ResetShareOffsetsRequest;
import dev.weir.api.v1.ResetShareOffsetsResponse;
import dev.weir.api.v1.ShareBacklog;
import dev.weir.api.v1.ShareGroupMember;
import dev.weir.api.v1.ShareGroupPartition;
import dev.weir.api.v1.ShareOffsetFailure;
import dev.weir.api.v1.SharePartitionLimit;
import dev.weir.api.v1.ShareStartOffset;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.SharePosition;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// Converts the values of [ShareAdminService] to and from the messages of the public gRPC API,
/// which nodes also use to forward these requests. Stateless.
public final class ShareAdminMessages {

    private ShareAdminMessages() {}

    /// Encodes a list of groups.
    public static ListShareGroupsResponse encodeListings(List<ShareAdminService.Listing> groups) {
        var response = ListShareGroupsResponse.newBuilder();
        for (var listing : groups) {
            response.addGroupsBuilder().setGroup(listing.group()).setMembers(listing.members());
        }
        return response.build();
    }

    static List<ShareAdminService.Listing> decodeListings(ListShareGroupsResponse response) {
        return response.getGroupsList().stream()
                .map(each -> new ShareAdminService.Listing(each.getGroup(), each.getMembers()))
                .toList();
    }

    /// Decodes the offsets of a reset.
    public static List<ShareAdminService.StartOffset> decodeOffsets(
            ResetShareOffsetsRequest request) {
        return request.getOffsetsList().stream().map(ShareAdminMessages::decodeOffset).toList();
    }

    private static ShareAdminService.StartOffset decodeOffset(ShareStartOffset message) {
        var expected = message.getExpected();
        var position =
                new SharePosition(
                        expected.hasStartOffset()
                                ? OptionalLong.of(expected.getStartOffset())
                                : OptionalLong.empty(),
                        expected.getTotalFinished());
        return new ShareAdminService.StartOffset(
                message.getTopic(),
                message.getPartition(),
                message.getOffset(),
                decodeTopicId(message.getTopicId()),
                message.hasExpected() ? Optional.of(position) : Optional.empty());
    }

    /// Decodes a topic id that may be left empty.
    public static Optional<UUID> decodeTopicId(ByteString bytes) {
        return bytes.isEmpty() ? Optional.empty() : Optional.of(TopicRefs.id(bytes));
    }

    static ShareStartOffset encodeOffset(ShareAdminService.StartOffset offset) {
        var message =
                ShareStartOffset.newBuilder()
                        .setTopic(offset.topic())
                        .setPartition(offset.partition())
                        .setOffset(offset.offset());
        offset.topicId().map(TopicRefs::bytes).ifPresent(message::setTopicId);
        offset.expected()
                .ifPresent(
                        position -> {
                            var expected =
                                    message.getExpectedBuilder()
                                            .setTotalFinished(position.totalFinished());
                            position.startOffset().ifPresent(expected::setStartOffset);
                        });
        return message.build();
    }

    /// Encodes the result of a reset.
    public static ResetShareOffsetsResponse encodeReset(ShareAdminService.ResetResult result) {
        return ResetShareOffsetsResponse.newBuilder()
                .addAllFailures(encodeFailures(result.errors()))
                .addAllChanges(GroupOffsetMessages.encodeChanges(result.changes()))
                .build();
    }

    static ShareAdminService.ResetResult decodeReset(ResetShareOffsetsResponse response) {
        return new ShareAdminService.ResetResult(
                decodeFailures(response.getFailuresList()),
                GroupOffsetMessages.decodeChanges(response.getChangesList()));
    }

    /// Encodes the errors of a request's entries, by index.
    public static List<ShareOffsetFailure> encodeFailures(SortedMap<Integer, ApiError> errors) {
        var failures = new ArrayList<ShareOffsetFailure>();
        for (var entry : errors.entrySet()) {
            var status = ApiErrorMapper.toStatus(entry.getValue());
            failures.add(
                    ShareOffsetFailure.newBuilder()
                            .setIndex(entry.getKey())
                            .setError(status)
                            .build());
        }
        return failures;
    }

    static SortedMap<Integer, ApiError> decodeFailures(List<ShareOffsetFailure> failures) {
        var errors = new TreeMap<Integer, ApiError>();
        for (var failure : failures) {
            errors.put(failure.getIndex(), ApiErrorMapper.toError(failure.getError()));
        }
        return errors;
    }

    /// Encodes the description of a group.
    public static DescribeShareGroupResponse encodeDetails(ShareGroupDetails details) {
        var group = details.group();
        var response =
                DescribeShareGroupResponse.newBuilder()
                        .setGroup(group.name())
                        .setCoordinator(details.coordinator())
                        .setEpoch(group.epoch())
                        .setHasHiddenTopics(details.hasHiddenTopics())
                        .setDeadLetterTopic(details.deadLetterTopic());
        for (var member : group.members()) {
            response.addMembersBuilder()
                    .setMemberId(member.memberId())
                    .setEpoch(member.epoch())
                    .setClientId(member.clientId())
                    .setHost(member.host())
                    .setRack(member.rack())
                    .setAcquired(member.acquired())
                    .addAllTopics(member.topics());
        }
        for (var state : group.partitions()) {
            var partition = encodePartition(state);
            var backlog = details.backlogs().get(state.id());
            if (backlog != null) {
                partition.setBacklog(encodeBacklog(backlog));
            }
            response.addPartitions(partition);
        }
        for (var entry : group.resendOffsets().entrySet()) {
            var position =
                    response.addResendOffsetsBuilder()
                            .setTopicId(TopicRefs.bytes(entry.getKey().topicId()))
                            .setPartition(entry.getKey().partition())
                            .setOffset(entry.getValue().offset());
            entry.getValue().leaderEpoch().ifPresent(position::setLeaderEpoch);
        }
        return response.build();
    }

    static ShareGroupDetails decodeDetails(DescribeShareGroupResponse response) {
        var partitions = new ArrayList<ShareGroupSnapshot.PartitionState>();
        var backlogs = new TreeMap<TopicIdPartition, ShareGroupDetails.Backlog>();
        for (var partition : response.getPartitionsList()) {
            var state = decodePartition(partition);
            partitions.add(state);
            if (partition.hasBacklog()) {
                backlogs.put(state.id(), decodeBacklog(partition.getBacklog()));
            }
        }
        var resendOffsets = new TreeMap<TopicIdPartition, ResendPosition>();
        for (var each : response.getResendOffsetsList()) {
            var id = new TopicIdPartition(TopicRefs.id(each.getTopicId()), each.getPartition());
            resendOffsets.put(
                    id,
                    new ResendPosition(
                            each.getOffset(),
                            each.hasLeaderEpoch()
                                    ? OptionalInt.of(each.getLeaderEpoch())
                                    : OptionalInt.empty()));
        }
        var members =
                response.getMembersList().stream().map(ShareAdminMessages::decodeMember).toList();
        return new ShareGroupDetails(
                new ShareGroupSnapshot(
                        response.getGroup(),
                        response.getEpoch(),
                        members,
                        partitions,
                        resendOffsets),
                response.getCoordinator(),
                response.getHasHiddenTopics(),
                response.getDeadLetterTopic(),
                backlogs);
    }

    private static ShareGroupSnapshot.Member decodeMember(ShareGroupMember member) {
        return new ShareGroupSnapshot.Member(
                member.getMemberId(),
                member.getEpoch(),
                member.getClientId(),
                member.getHost(),
                member.getRack(),
                List.copyOf(member.getTopicsList()),
                member.getAcquired());
    }

    private static ShareGroupPartition.Builder encodePartition(
            ShareGroupSnapshot.PartitionState state) {
        var partition =
                ShareGroupPartition.newBuilder()
                        .setTopic(state.topic())
                        .setTopicId(TopicRefs.bytes(state.id().topicId()))
                        .setPartition(state.id().partition())
                        .setAvailable(state.counts().available())
                        .setBlocked(state.counts().blocked())
                        .setAcquired(state.counts().acquired())
                        .setDelayed(state.counts().delayed())
                        .setArchiving(state.counts().archiving())
                        .setTotalAccepted(state.totals().accepted())
                        .setTotalRedelivered(state.totals().redelivered())
                        .setTotalDeadLettered(state.totals().deadLettered())
                        .setTotalDiscarded(state.totals().discarded())
                        .setTotalRemoved(state.totals().removed())
                        .setLimit(encodeLimit(state.limit()))
                        .setScanFailure(state.scanFailure())
                        .setDeadLetterFailure(state.deadLetterFailure())
                        .setLastRemovalMs(state.lastRemovalMs())
                        .setLastDiscardMs(state.lastDiscardMs())
                        .setFailing(state.failing().count());
        if (state.failing().count() > 0) {
            partition.setFirstFailingOffset(state.failing().firstOffset());
        }
        if (state.nextOffset() >= 0) {
            partition.setStartOffset(state.startOffset()).setNextOffset(state.nextOffset());
        }
        return partition;
    }

    private static ShareGroupSnapshot.PartitionState decodePartition(
            ShareGroupPartition partition) {
        return new ShareGroupSnapshot.PartitionState(
                partition.getTopic(),
                new TopicIdPartition(
                        TopicRefs.id(partition.getTopicId()), partition.getPartition()),
                partition.hasStartOffset() ? partition.getStartOffset() : -1,
                partition.hasNextOffset() ? partition.getNextOffset() : -1,
                new ShareGroupSnapshot.Counts(
                        partition.getAvailable(),
                        partition.getBlocked(),
                        partition.getAcquired(),
                        partition.getDelayed(),
                        partition.getArchiving()),
                new ShareGroupSnapshot.Totals(
                        partition.getTotalAccepted(),
                        partition.getTotalRedelivered(),
                        partition.getTotalDeadLettered(),
                        partition.getTotalDiscarded(),
                        partition.getTotalRemoved()),
                decodeLimit(partition.getLimit()),
                partition.getScanFailure(),
                partition.getDeadLetterFailure(),
                partition.getLastRemovalMs(),
                partition.getLastDiscardMs(),
                partition.hasFirstFailingOffset()
                        ? new ShareGroupSnapshot.Failing(
                                partition.getFailing(), partition.getFirstFailingOffset())
                        : ShareGroupSnapshot.Failing.NONE);
    }

    private static SharePartitionLimit encodeLimit(ShareGroupSnapshot.Limit limit) {
        return switch (limit) {
            case NONE -> SharePartitionLimit.SHARE_PARTITION_LIMIT_UNSPECIFIED;
            case LOCKS -> SharePartitionLimit.SHARE_PARTITION_LIMIT_LOCKS;
            case PENDING_RECORDS -> SharePartitionLimit.SHARE_PARTITION_LIMIT_PENDING_RECORDS;
            case DISK -> SharePartitionLimit.SHARE_PARTITION_LIMIT_DISK;
            case MEMORY -> SharePartitionLimit.SHARE_PARTITION_LIMIT_MEMORY;
            case ORDERING_CHANGE -> SharePartitionLimit.SHARE_PARTITION_LIMIT_ORDERING_CHANGE;
        };
    }

    private static ShareGroupSnapshot.Limit decodeLimit(SharePartitionLimit limit) {
        return switch (limit) {
            case SHARE_PARTITION_LIMIT_UNSPECIFIED, UNRECOGNIZED -> ShareGroupSnapshot.Limit.NONE;
            case SHARE_PARTITION_LIMIT_LOCKS -> ShareGroupSnapshot.Limit.LOCKS;
            case SHARE_PARTITION_LIMIT_PENDING_RECORDS -> ShareGroupSnapshot.Limit.PENDING_RECORDS;
            case SHARE_PARTITION_LIMIT_DISK -> ShareGroupSnapshot.Limit.DISK;
            case SHARE_PARTITION_LIMIT_MEMORY -> ShareGroupSnapshot.Limit.MEMORY;
            case SHARE_PARTITION_LIMIT_ORDERING_CHANGE -> ShareGroupSnapshot.Limit.ORDERING_CHANGE;
        };
    }

    private static ShareBacklog encodeBacklog(ShareGroupDetails.Backlog backlog) {
        var message =
                ShareBacklog.newBuilder()
                        .setLogStartOffset(backlog.logStartOffset())
                        .setEndOffset(backlog.endOffset())
                        .setLeaderEpoch(backlog.leaderEpoch())
                        .setLag(backlog.lag());
        backlog.oldestTimestampMs().ifPresent(message::setOldestTimestampMs);
        return message.build();
    }

    private static ShareGroupDetails.Backlog decodeBacklog(ShareBacklog backlog) {
        return new ShareGroupDetails.Backlog(
                backlog.getLogStartOffset(),
                backlog.getEndOffset(),
                backlog.getLeaderEpoch(),
                backlog.getLag(),
                backlog.hasOldestTimestampMs()
                        ? OptionalLong.of(backlog.getOldestTimestampMs())
                        : OptionalLong.empty());
    }
}
