// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.VisibleGroup;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Handles `ConsumerGroupDescribe`: describes groups that use the consumer protocol (KIP-848), in
/// which the coordinator assigns partitions.
record ConsumerGroupDescribeHandler(GroupService groups)
        implements KafkaApiHandler<ConsumerGroupDescribeRequestData> {

    private static final byte CLASSIC = 0;
    private static final byte CONSUMER = 1;

    @Override
    public void handle(ConsumerGroupDescribeRequestData request, KafkaCall call) {
        MultiGroupRequests.respond(
                call,
                request.groupIds(),
                name -> describe(name, request, call),
                ConsumerGroupDescribeHandler::errorResult,
                new ConsumerGroupDescribeResponseData()::setGroups);
    }

    private CompletableFuture<DescribedGroup> describe(
            String name, ConsumerGroupDescribeRequestData request, KafkaCall call) {
        return groups.describeAssignments(name, call.caller())
                .thenApply(group -> describe(group, request, call))
                .exceptionally(
                        failure -> errorResult(name, GroupErrorMapper.ofGroupOrTopic(failure)));
    }

    private static DescribedGroup errorResult(String name, Errors error) {
        return new DescribedGroup()
                .setGroupId(name)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private DescribedGroup describe(
            VisibleGroup visible, ConsumerGroupDescribeRequestData request, KafkaCall call) {
        var group = visible.group();
        if (!group.isConsumerProtocol()) {
            return errorResult(group.name(), Errors.GROUP_ID_NOT_FOUND);
        }
        int epoch =
                group.members().stream()
                        .mapToInt(member -> Math.toIntExact(member.state().epoch()))
                        .max()
                        // An empty group had members before, so its epoch is not 0.
                        .orElse(1);
        var classicIds =
                group.classic().members().stream()
                        .map(member -> member.state().memberId())
                        .collect(Collectors.toSet());
        var described = new DescribedGroup();
        if (request.includeAuthorizedOperations()) {
            described.setAuthorizedOperations(
                    AuthorizedOperations.ofGroup(
                            groups.authorizedOperations(group.name(), call.caller())));
        }
        return described
                .setGroupId(group.name())
                .setGroupState(KafkaGroupStates.state(group))
                .setGroupEpoch(epoch)
                .setAssignmentEpoch(epoch)
                .setAssignorName(group.assignor() == AssignmentStrategy.RANGE ? "range" : "uniform")
                .setMembers(
                        group.members().stream()
                                .map(member -> member(member, visible.topicNames(), classicIds))
                                .toList());
    }

    private static Member member(
            GroupSnapshot.Member snapshot, Map<UUID, String> names, Set<String> classicIds) {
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
                .setAssignment(assignment(member.ownership().keySet(), names))
                .setTargetAssignment(assignment(snapshot.target(), names))
                .setMemberType(classicIds.contains(member.memberId()) ? CLASSIC : CONSUMER);
    }

    private static Assignment assignment(Set<TopicIdPartition> owned, Map<UUID, String> names) {
        var byTopic = new TreeMap<UUID, TopicPartitions>();
        for (var partition : owned) {
            var name = names.get(partition.topicId());
            if (name != null) {
                var topic =
                        byTopic.computeIfAbsent(partition.topicId(), _ -> new TopicPartitions());
                topic.setTopicId(KafkaUuids.toKafka(partition.topicId())).setTopicName(name);
                topic.partitions().add(partition.partition());
            }
        }
        return new Assignment().setTopicPartitions(List.copyOf(byTopic.values()));
    }
}
