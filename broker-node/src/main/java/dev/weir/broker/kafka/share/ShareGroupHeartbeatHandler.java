// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.group.GroupMemberFields;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.share.model.ShareService;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.TopicPartitions;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;

/// Handles `ShareGroupHeartbeat`, with which a consumer joins or leaves a share group, reports its
/// subscription, and receives its assignment.
record ShareGroupHeartbeatHandler(ShareService service)
        implements KafkaApiHandler<ShareGroupHeartbeatRequestData> {

    @Override
    public void handle(ShareGroupHeartbeatRequestData request, KafkaCall call) {
        var heartbeat =
                new ShareEvent.Heartbeat(
                        request.memberId(),
                        request.memberEpoch(),
                        GroupMemberFields.clientId(call),
                        GroupMemberFields.host(call),
                        GroupMemberFields.orEmpty(request.rackId()),
                        Optional.ofNullable(request.subscribedTopicNames()).map(TreeSet::new));
        var _ =
                service.heartbeat(request.groupId(), heartbeat, call.caller())
                        .thenApply(membership -> response(request, membership))
                        .exceptionally(
                                failure -> errorResponse(ShareFailure.ofCoordinator(failure)))
                        .thenAccept(call::respond);
    }

    private static ShareGroupHeartbeatResponseData response(
            ShareGroupHeartbeatRequestData request, ShareResult.Membership membership) {
        var response =
                new ShareGroupHeartbeatResponseData()
                        .setMemberId(request.memberId())
                        .setMemberEpoch(membership.epoch());
        if (membership.epoch() < 0) {
            return response;
        }
        // A client repeats its subscription after an error, when it may have missed a response.
        if (membership.epoch() != request.memberEpoch() || request.subscribedTopicNames() != null) {
            var topics =
                    membership.assignment().stream()
                            .map(topic -> partitions(topic, membership.focus()))
                            .filter(topic -> !topic.partitions().isEmpty())
                            .toList();
            response.setAssignment(new Assignment().setTopicPartitions(topics));
        }
        return response.setHeartbeatIntervalMs(membership.heartbeatIntervalMs());
    }

    private static TopicPartitions partitions(
            ShareResult.AssignedTopic topic, List<TopicIdPartition> focus) {
        var numbers =
                focus.isEmpty()
                        ? IntStream.range(0, topic.partitionCount()).boxed()
                        : focus.stream()
                                .filter(id -> id.topicId().equals(topic.id()))
                                .map(TopicIdPartition::partition);
        return new TopicPartitions()
                .setTopicId(KafkaUuids.toKafka(topic.id()))
                .setPartitions(numbers.toList());
    }

    private static ShareGroupHeartbeatResponseData errorResponse(ShareFailure failure) {
        return new ShareGroupHeartbeatResponseData()
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }
}
