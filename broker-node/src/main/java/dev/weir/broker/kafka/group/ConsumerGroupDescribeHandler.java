// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.LocalGroupService;
import dev.weir.broker.group.core.AssignmentStrategy;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.security.AccessControl;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/// Handles `ConsumerGroupDescribe`: describes groups that use the consumer protocol (KIP-848), in
/// which the coordinator assigns partitions.
public final class ConsumerGroupDescribeHandler
        implements KafkaApiHandler<ConsumerGroupDescribeRequestData> {

    private static final byte CONSUMER = 1;

    private final LocalGroupService groups;
    private final AccessControl access;
    private final KafkaClusterView node;

    public ConsumerGroupDescribeHandler(
            LocalGroupService groups, AccessControl access, KafkaClusterView node) {
        this.access = access;
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(ConsumerGroupDescribeRequestData request, KafkaCall call) {
        var _ =
                MultiGroupRequests.executeAll(
                                call,
                                request.groupIds(),
                                name ->
                                        groups.describe(name, call.caller())
                                                .thenApply(group -> describe(group, request, call)),
                                ConsumerGroupDescribeHandler::errorResult)
                        .thenAccept(
                                described ->
                                        call.respond(
                                                new ConsumerGroupDescribeResponseData()
                                                        .setGroups(described)));
    }

    private static DescribedGroup errorResult(String name, Errors error) {
        return new DescribedGroup()
                .setGroupId(name)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private DescribedGroup describe(
            GroupSnapshot group, ConsumerGroupDescribeRequestData request, KafkaCall call) {
        if (!group.isConsumerProtocol()) {
            return errorResult(group.name(), Errors.GROUP_ID_NOT_FOUND);
        }
        int epoch =
                group.members().stream()
                        .mapToInt(member -> Math.toIntExact(member.state().epoch()))
                        .max()
                        // An empty group had members before, so its epoch is not 0.
                        .orElse(1);
        var described = new DescribedGroup();
        if (request.includeAuthorizedOperations()) {
            described.setAuthorizedOperations(
                    AuthorizedOperations.ofGroup(access, call.caller(), group.name()));
        }
        return described
                .setGroupId(group.name())
                .setGroupState(KafkaGroupStates.state(group))
                .setGroupEpoch(epoch)
                .setAssignmentEpoch(epoch)
                .setAssignorName(group.assignor() == AssignmentStrategy.RANGE ? "range" : "uniform")
                .setMembers(
                        group.members().stream()
                                .map(member -> member(member, node.image()))
                                .toList());
    }

    private static Member member(GroupSnapshot.Member snapshot, ClusterImage image) {
        var member = snapshot.state();
        var subscription = member.subscription();
        return new Member()
                .setMemberId(member.memberId())
                .setInstanceId(GroupMemberFields.orNull(member.instanceId()))
                .setRackId(GroupMemberFields.orNull(subscription.rack()))
                .setMemberEpoch(
                        member.client().isSuspended()
                                ? ConsumerGroupHeartbeatHandler.STATIC_LEAVE_EPOCH
                                : Math.toIntExact(member.epoch()))
                .setClientId(member.client().id())
                .setClientHost(member.client().host())
                .setSubscribedTopicNames(List.copyOf(subscription.topics()))
                .setSubscribedTopicRegex(subscription.pattern())
                .setAssignment(assignment(member.ownership().keySet(), image))
                .setTargetAssignment(assignment(snapshot.target(), image))
                .setMemberType(CONSUMER);
    }

    private static Assignment assignment(Set<TopicIdPartition> owned, ClusterImage image) {
        var byTopic = new TreeMap<UUID, List<Integer>>();
        for (var partition : owned) {
            byTopic.computeIfAbsent(partition.topicId(), _ -> new ArrayList<>())
                    .add(partition.partition());
        }
        var assignment = new Assignment();
        byTopic.forEach(
                (topicId, partitions) ->
                        image.topics()
                                .topic(topicId)
                                .ifPresent(
                                        topic ->
                                                assignment
                                                        .topicPartitions()
                                                        .add(
                                                                new TopicPartitions()
                                                                        .setTopicId(
                                                                                KafkaUuids.toKafka(
                                                                                        topicId))
                                                                        .setTopicName(topic.name())
                                                                        .setPartitions(
                                                                                partitions))));
        return assignment;
    }
}
