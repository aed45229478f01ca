// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.kafka.group.GroupMemberFields;
import dev.weir.broker.kafka.group.KafkaGroupStates;
import dev.weir.broker.kafka.group.MultiGroupRequests;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.broker.service.share.model.ShareGroupDetails;

import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Handles `ShareGroupDescribe`: lists the members of share groups. Each member is assigned all
/// partitions of the topics that it subscribes to.
record ShareGroupDescribeHandler(ShareAdminService admin, GroupService groups)
        implements KafkaApiHandler<ShareGroupDescribeRequestData> {

    @Override
    public void handle(ShareGroupDescribeRequestData request, KafkaCall call) {
        MultiGroupRequests.respond(
                call,
                request.groupIds(),
                name -> describe(name, request, call),
                (name, error) -> errorResult(name, ShareFailure.of(error)),
                new ShareGroupDescribeResponseData()::setGroups);
    }

    private CompletableFuture<DescribedGroup> describe(
            String name, ShareGroupDescribeRequestData request, KafkaCall call) {
        return admin.describe(name, false, call.caller())
                .thenApply(details -> result(details, request, call))
                .exceptionally(failure -> errorResult(name, ShareFailure.ofCoordinator(failure)));
    }

    private DescribedGroup result(
            ShareGroupDetails details, ShareGroupDescribeRequestData request, KafkaCall call) {
        var group = details.group();
        if (details.hasHiddenTopics()) {
            return errorResult(group.name(), ShareFailure.of(Errors.TOPIC_AUTHORIZATION_FAILED));
        }
        var topics = new HashMap<String, TopicPartitions>();
        for (var partition : group.partitions()) {
            var topic = topics.computeIfAbsent(partition.topic(), _ -> new TopicPartitions());
            topic.setTopicName(partition.topic())
                    .setTopicId(KafkaUuids.toKafka(partition.id().topicId()));
            topic.partitions().add(partition.id().partition());
        }
        var described = new DescribedGroup();
        if (request.includeAuthorizedOperations()) {
            described.setAuthorizedOperations(
                    AuthorizedOperations.ofGroup(
                            groups.authorizedOperations(group.name(), call.caller())));
        }
        return described
                .setGroupId(group.name())
                .setGroupState(KafkaGroupStates.ofShareGroup(group.members().size()))
                .setGroupEpoch(group.epoch())
                .setAssignmentEpoch(group.epoch())
                .setAssignorName("simple")
                .setMembers(group.members().stream().map(each -> member(each, topics)).toList());
    }

    private static Member member(
            ShareGroupSnapshot.Member member, Map<String, TopicPartitions> topics) {
        var assigned =
                member.topics().stream()
                        .flatMap(name -> Stream.ofNullable(topics.get(name)))
                        .toList();
        return new Member()
                .setMemberId(member.memberId())
                .setRackId(GroupMemberFields.orNull(member.rack()))
                .setMemberEpoch(member.epoch())
                .setClientId(member.clientId())
                .setClientHost(member.host())
                .setSubscribedTopicNames(member.topics())
                .setAssignment(new Assignment().setTopicPartitions(assigned));
    }

    private static DescribedGroup errorResult(String name, ShareFailure failure) {
        return new DescribedGroup()
                .setGroupId(name)
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message());
    }
}
