// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.wire;

import dev.weir.api.internal.v1.GroupPartitionKey;
import dev.weir.api.internal.v1.ResendPositionMessage;
import dev.weir.api.internal.v1.SaveResendOffsetRequest;
import dev.weir.api.internal.v1.SaveResendOffsetResponse;
import dev.weir.api.internal.v1.ShareAckMessage;
import dev.weir.api.internal.v1.ShareAckType;
import dev.weir.api.internal.v1.ShareAcquisitionMessage;
import dev.weir.api.internal.v1.ShareAwaitRequest;
import dev.weir.api.internal.v1.ShareAwaitResponse;
import dev.weir.api.internal.v1.ShareDemandMessage;
import dev.weir.api.internal.v1.ShareHeartbeatRequest;
import dev.weir.api.internal.v1.ShareHeartbeatResponse;
import dev.weir.api.internal.v1.SharePollRequest;
import dev.weir.api.internal.v1.SharePollResponse;
import dev.weir.api.internal.v1.ShareRangeMessage;
import dev.weir.api.internal.v1.ShareSessionEnd;
import dev.weir.api.internal.v1.ShareSessionMessage;
import dev.weir.api.internal.v1.ShareTopicMessage;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.group.wire.ResendClaimCodec;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/// Converts the events and results of share groups to and from the messages that a client's node
/// exchanges with the coordinator's node. Stateless.
public final class ShareEventMessages {

    private ShareEventMessages() {}

    static ShareHeartbeatRequest encode(String group, ShareEvent.Heartbeat event) {
        var message =
                ShareHeartbeatRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(event.memberId())
                        .setEpoch(event.epoch())
                        .setClientId(event.clientId())
                        .setHost(event.host())
                        .setRack(event.rack());
        event.topics().ifPresent(topics -> message.setSetsTopics(true).addAllTopics(topics));
        return message.build();
    }

    static SharePollRequest encode(String group, ShareEvent.Poll event) {
        var message =
                SharePollRequest.newBuilder()
                        .setGroup(group)
                        .setSession(encode(event.session()))
                        .setMemberId(event.memberId())
                        .setSequence(event.sequence())
                        .setReceivedSequence(event.receivedSequence())
                        .setDemand(encode(event.demand()))
                        .setLast(event.isLast());
        event.end().ifPresent(end -> message.setEnd(encode(end)));
        event.predecessor().ifPresent(id -> message.setPredecessor(encode(id)));
        event.acknowledgements().forEach(each -> message.addAcknowledgements(encode(each)));
        event.abandoned().forEach(id -> message.addAbandoned(ShareLogMessages.encode(id)));
        return message.build();
    }

    static ShareAwaitRequest encode(String group, ShareEvent.Await event) {
        return ShareAwaitRequest.newBuilder()
                .setGroup(group)
                .setSession(encode(event.session()))
                .setDemand(encode(event.demand()))
                .setMaxWaitMs(event.maxWaitMs())
                .build();
    }

    static SaveResendOffsetRequest encode(String group, ShareEvent.SaveResendOffset event) {
        var message =
                SaveResendOffsetRequest.newBuilder()
                        .setGroup(group)
                        .setPartition(ShareLogMessages.encode(event.partition()))
                        .setOffset(event.position().offset());
        event.position().leaderEpoch().ifPresent(message::setLeaderEpoch);
        event.position().claim().map(ResendClaimCodec::encode).ifPresent(message::setClaim);
        event.expected().map(ShareEventMessages::encodePosition).ifPresent(message::setExpected);
        return message.build();
    }

    /// Encodes the result of storing the progress of resending.
    public static SaveResendOffsetResponse encodeSaved(ShareResult result) {
        var message = SaveResendOffsetResponse.newBuilder().setStoresLeaderEpoch(true);
        if (result instanceof ShareResult.ResendConflict(var current)) {
            message.setConflict(encodePosition(current));
        }
        return message.build();
    }

    static ShareResult decodeSaved(SaveResendOffsetResponse message) {
        return message.hasConflict()
                ? new ShareResult.ResendConflict(decodePosition(message.getConflict()))
                : new ShareResult.Done();
    }

    private static ResendPositionMessage encodePosition(ResendPosition position) {
        var message = ResendPositionMessage.newBuilder().setOffset(position.offset());
        position.leaderEpoch().ifPresent(message::setLeaderEpoch);
        position.claim().map(ResendClaimCodec::encode).ifPresent(message::setClaim);
        return message.build();
    }

    private static ResendPosition decodePosition(ResendPositionMessage message) {
        return new ResendPosition(
                message.getOffset(),
                message.hasLeaderEpoch()
                        ? OptionalInt.of(message.getLeaderEpoch())
                        : OptionalInt.empty(),
                ResendClaimCodec.decode(message.getClaim()));
    }

    /// Encodes the result of a heartbeat.
    public static ShareHeartbeatResponse encode(ShareResult.Membership result) {
        var message =
                ShareHeartbeatResponse.newBuilder()
                        .setEpoch(result.epoch())
                        .setHeartbeatIntervalMs(result.heartbeatIntervalMs());
        for (var topic : result.assignment()) {
            message.addAssignment(
                    ShareTopicMessage.newBuilder()
                            .setName(topic.name())
                            .setId(TopicRefs.bytes(topic.id()))
                            .setPartitionCount(topic.partitionCount()));
        }
        result.focus().forEach(id -> message.addFocus(ShareLogMessages.encode(id)));
        return message.build();
    }

    /// Encodes the result of a poll.
    public static SharePollResponse encode(ShareResult.Polled result) {
        var message =
                SharePollResponse.newBuilder()
                        .addAllRefused(result.refused())
                        .setLockDurationMs(result.lockDurationMs());
        for (var each : result.acquired()) {
            var acquisition =
                    ShareAcquisitionMessage.newBuilder()
                            .setPartition(ShareLogMessages.encode(each.partition()))
                            .setLeaderEpoch(each.leaderEpoch())
                            .setSizeBytes(each.sizeBytes())
                            .setPollSequence(each.pollSequence());
            for (var range : each.ranges()) {
                acquisition.addRanges(
                        ShareRangeMessage.newBuilder()
                                .setFirstOffset(range.firstOffset())
                                .setLastOffset(range.lastOffset())
                                .setDeliveryCount(range.deliveryCount())
                                .setUndecided(range.isUndecided()));
            }
            message.addAcquired(acquisition);
        }
        return message.build();
    }

    /// Encodes the result of a wait.
    public static ShareAwaitResponse encode(ShareResult.Awaited result) {
        return ShareAwaitResponse.newBuilder().setHasRecords(result.hasRecords()).build();
    }

    private static ShareSessionMessage encode(ShareSessionId id) {
        return ShareSessionMessage.newBuilder()
                .setIncarnation(TopicRefs.bytes(id.incarnation()))
                .setNumber(id.number())
                .setKafka(id.isKafka())
                .build();
    }

    private static ShareSessionEnd encode(SessionEnd end) {
        return switch (end) {
            case FAILED -> ShareSessionEnd.SHARE_SESSION_END_UNSPECIFIED;
            case STOPPED -> ShareSessionEnd.SHARE_SESSION_END_STOPPED;
            case DISCONNECTED -> ShareSessionEnd.SHARE_SESSION_END_DISCONNECTED;
            case INTERRUPTED -> ShareSessionEnd.SHARE_SESSION_END_INTERRUPTED;
        };
    }

    private static ShareDemandMessage encode(ShareDemand demand) {
        var message =
                ShareDemandMessage.newBuilder()
                        .setMaxRecords(demand.maxRecords())
                        .setMaxBytes(demand.maxBytes())
                        .setCompletesBatch(demand.completesBatch());
        demand.topics().forEach(id -> message.addTopics(TopicRefs.bytes(id)));
        demand.partitions().forEach(id -> message.addPartitions(ShareLogMessages.encode(id)));
        return message.build();
    }

    private static ShareAckMessage encode(Acknowledgement each) {
        var type =
                switch (each.type()) {
                    case ACCEPT -> ShareAckType.SHARE_ACK_TYPE_ACCEPT;
                    case RELEASE -> ShareAckType.SHARE_ACK_TYPE_RELEASE;
                    case REJECT -> ShareAckType.SHARE_ACK_TYPE_REJECT;
                    case RENEW -> ShareAckType.SHARE_ACK_TYPE_RENEW;
                    case GAP -> ShareAckType.SHARE_ACK_TYPE_GAP;
                    case UNDELIVERED -> ShareAckType.SHARE_ACK_TYPE_UNDELIVERED;
                };
        var message = ShareAckMessage.newBuilder();
        each.acquiredBy().ifPresent(id -> message.setAcquiredBy(encode(id)));
        return message.setPartition(ShareLogMessages.encode(each.partition()))
                .setFirstOffset(each.firstOffset())
                .setLastOffset(each.lastOffset())
                .setType(type)
                .setDeliveryCount(each.deliveryCount())
                .setDelayMs(each.delayMs())
                .setReason(each.reason())
                .setPollSequence(each.pollSequence())
                .build();
    }

    /// Decodes a heartbeat.
    public static ShareEvent.Heartbeat decode(ShareHeartbeatRequest message) {
        return new ShareEvent.Heartbeat(
                message.getMemberId(),
                message.getEpoch(),
                message.getClientId(),
                message.getHost(),
                message.getRack(),
                message.getSetsTopics()
                        ? Optional.of(new TreeSet<>(message.getTopicsList()))
                        : Optional.empty());
    }

    /// Decodes a poll.
    public static ShareEvent.Poll decode(SharePollRequest message) {
        return new ShareEvent.Poll(
                decode(message.getSession()),
                message.getMemberId(),
                message.getSequence(),
                message.getReceivedSequence(),
                message.getAcknowledgementsList().stream().map(ShareEventMessages::decode).toList(),
                partitions(message.getAbandonedList()),
                decode(message.getDemand()),
                message.hasPredecessor()
                        ? Optional.of(decode(message.getPredecessor()))
                        : Optional.empty(),
                message.getLast() ? Optional.of(decode(message.getEnd())) : Optional.empty());
    }

    /// Decodes a wait.
    public static ShareEvent.Await decode(ShareAwaitRequest message) {
        return new ShareEvent.Await(
                decode(message.getSession()), decode(message.getDemand()), message.getMaxWaitMs());
    }

    /// Decodes the progress of resending.
    public static ShareEvent.SaveResendOffset decode(SaveResendOffsetRequest message) {
        return new ShareEvent.SaveResendOffset(
                ShareLogMessages.decode(message.getPartition()),
                new ResendPosition(
                        message.getOffset(),
                        message.hasLeaderEpoch()
                                ? OptionalInt.of(message.getLeaderEpoch())
                                : OptionalInt.empty(),
                        ResendClaimCodec.decode(message.getClaim())),
                message.hasExpected()
                        ? Optional.of(decodePosition(message.getExpected()))
                        : Optional.empty());
    }

    static ShareResult.Membership decode(ShareHeartbeatResponse message) {
        var assignment = new ArrayList<ShareResult.AssignedTopic>();
        for (var topic : message.getAssignmentList()) {
            assignment.add(
                    new ShareResult.AssignedTopic(
                            topic.getName(),
                            TopicRefs.id(topic.getId()),
                            topic.getPartitionCount()));
        }
        return new ShareResult.Membership(
                message.getEpoch(),
                message.getHeartbeatIntervalMs(),
                assignment,
                message.getFocusList().stream().map(ShareLogMessages::decode).toList());
    }

    static ShareResult.Polled decode(SharePollResponse message) {
        var acquired = new ArrayList<ShareResult.Acquisition>();
        for (var each : message.getAcquiredList()) {
            var ranges = new ArrayList<AcquiredRange>();
            for (var range : each.getRangesList()) {
                ranges.add(
                        new AcquiredRange(
                                range.getFirstOffset(),
                                range.getLastOffset(),
                                range.getDeliveryCount(),
                                range.getUndecided()));
            }
            acquired.add(
                    new ShareResult.Acquisition(
                            ShareLogMessages.decode(each.getPartition()),
                            each.getLeaderEpoch(),
                            each.getSizeBytes(),
                            ranges,
                            each.getPollSequence()));
        }
        return new ShareResult.Polled(
                message.getRefusedList(), acquired, message.getLockDurationMs());
    }

    private static ShareSessionId decode(ShareSessionMessage message) {
        return new ShareSessionId(
                TopicRefs.id(message.getIncarnation()), message.getNumber(), message.getKafka());
    }

    private static SessionEnd decode(ShareSessionEnd end) {
        return switch (end) {
            case SHARE_SESSION_END_UNSPECIFIED, UNRECOGNIZED -> SessionEnd.FAILED;
            case SHARE_SESSION_END_STOPPED -> SessionEnd.STOPPED;
            case SHARE_SESSION_END_DISCONNECTED -> SessionEnd.DISCONNECTED;
            case SHARE_SESSION_END_INTERRUPTED -> SessionEnd.INTERRUPTED;
        };
    }

    private static ShareDemand decode(ShareDemandMessage message) {
        var topics = new TreeSet<UUID>();
        message.getTopicsList().forEach(id -> topics.add(TopicRefs.id(id)));
        return new ShareDemand(
                topics,
                partitions(message.getPartitionsList()),
                message.getMaxRecords(),
                message.getMaxBytes(),
                message.getCompletesBatch());
    }

    private static Acknowledgement decode(ShareAckMessage message) {
        var type =
                switch (message.getType()) {
                    case SHARE_ACK_TYPE_ACCEPT -> Acknowledgement.Type.ACCEPT;
                    case SHARE_ACK_TYPE_RELEASE -> Acknowledgement.Type.RELEASE;
                    case SHARE_ACK_TYPE_REJECT -> Acknowledgement.Type.REJECT;
                    case SHARE_ACK_TYPE_RENEW -> Acknowledgement.Type.RENEW;
                    case SHARE_ACK_TYPE_GAP -> Acknowledgement.Type.GAP;
                    case SHARE_ACK_TYPE_UNDELIVERED -> Acknowledgement.Type.UNDELIVERED;
                    case SHARE_ACK_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                            throw new ApiException(
                                    ApiError.badField(
                                            "type",
                                            "has the unknown value " + message.getTypeValue()));
                };
        return new Acknowledgement(
                ShareLogMessages.decode(message.getPartition()),
                message.getFirstOffset(),
                message.getLastOffset(),
                type,
                message.getDeliveryCount(),
                message.getDelayMs(),
                message.getReason(),
                message.getPollSequence(),
                message.hasAcquiredBy()
                        ? Optional.of(decode(message.getAcquiredBy()))
                        : Optional.empty());
    }

    private static SortedSet<TopicIdPartition> partitions(List<GroupPartitionKey> keys) {
        var partitions = new TreeSet<TopicIdPartition>();
        keys.forEach(key -> partitions.add(ShareLogMessages.decode(key)));
        return partitions;
    }
}
