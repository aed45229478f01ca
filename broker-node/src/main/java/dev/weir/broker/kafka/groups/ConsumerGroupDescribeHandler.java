// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.group.core.Assignor;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.admin.Permissions;
import dev.weir.broker.security.Access;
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

/// Shows groups to whose members the cluster assigns.
public final class ConsumerGroupDescribeHandler
        implements Handler<ConsumerGroupDescribeRequestData> {

    private static final byte CONSUMER = 1;

    private final OwnGroups groups;
    private final Access access;
    private final NodeView node;

    public ConsumerGroupDescribeHandler(OwnGroups groups, Access access, NodeView node) {
        this.access = access;
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(ConsumerGroupDescribeRequestData request, Call call) {
        var _ =
                Several.ask(
                                call,
                                request.groupIds(),
                                name ->
                                        groups.describe(name, call.caller())
                                                .thenApply(
                                                        group -> described(group, request, call)),
                                ConsumerGroupDescribeHandler::refused)
                        .thenAccept(
                                described ->
                                        call.answer(
                                                new ConsumerGroupDescribeResponseData()
                                                        .setGroups(described)));
    }

    private static DescribedGroup refused(String name, Errors why) {
        return new DescribedGroup()
                .setGroupId(name)
                .setErrorCode(why.code())
                .setErrorMessage(why.message());
    }

    private DescribedGroup described(
            GroupSnapshot group, ConsumerGroupDescribeRequestData request, Call call) {
        if (!group.isConsumerProtocol()) {
            return refused(group.name(), Errors.GROUP_ID_NOT_FOUND);
        }
        int epoch =
                group.members().stream()
                        .mapToInt(member -> Math.toIntExact(member.state().epoch()))
                        .max()
                        // A group without members has had some, so its epoch is not 0.
                        .orElse(1);
        var described = new DescribedGroup();
        if (request.includeAuthorizedOperations()) {
            described.setAuthorizedOperations(
                    Permissions.ofGroup(access, call.caller(), group.name()));
        }
        return described
                .setGroupId(group.name())
                .setGroupState(GroupStates.state(group))
                .setGroupEpoch(epoch)
                .setAssignmentEpoch(epoch)
                .setAssignorName(group.assignor() == Assignor.RANGE ? "range" : "uniform")
                .setMembers(
                        group.members().stream()
                                .map(member -> member(member, node.image()))
                                .toList());
    }

    private static Member member(GroupSnapshot.Member seen, ClusterImage image) {
        var member = seen.state();
        var wanted = member.subscription();
        return new Member()
                .setMemberId(member.memberId())
                .setInstanceId(Members.orNull(member.instanceId()))
                .setRackId(Members.orNull(wanted.rack()))
                .setMemberEpoch(
                        member.client().isSuspended()
                                ? ConsumerGroupHeartbeatHandler.LEAVES_FOR_A_WHILE
                                : Math.toIntExact(member.epoch()))
                .setClientId(member.client().id())
                .setClientHost(member.client().host())
                .setSubscribedTopicNames(List.copyOf(wanted.topics()))
                .setSubscribedTopicRegex(wanted.pattern())
                .setAssignment(assignment(member.grants().keySet(), image))
                .setTargetAssignment(assignment(seen.target(), image))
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
                                                                                Ids.kafka(topicId))
                                                                        .setTopicName(topic.name())
                                                                        .setPartitions(
                                                                                partitions))));
        return assignment;
    }
}
