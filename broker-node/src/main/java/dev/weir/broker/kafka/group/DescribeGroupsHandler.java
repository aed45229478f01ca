// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
import dev.weir.broker.group.classic.core.ClassicGroupState;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.admin.AuthorizedOperations;

import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Handles `DescribeGroups`: describes classic groups, including groups that have committed offsets
/// but never had members. Unlike Kafka, it omits the metadata and assignment of a member if they
/// name a topic that the caller may not describe.
record DescribeGroupsHandler(GroupService groups)
        implements KafkaApiHandler<DescribeGroupsRequestData> {

    /// The first version that reports `GROUP_ID_NOT_FOUND`. Older versions report an unknown group
    /// as `Dead`, without an error.
    private static final int FIRST_WITH_GROUP_NOT_FOUND = 6;

    @Override
    public void handle(DescribeGroupsRequestData request, KafkaCall call) {
        var _ =
                MultiGroupRequests.executeAll(
                                call,
                                request.groups(),
                                name ->
                                        groups.describeLocal(name, call.caller())
                                                .thenApply(found -> describe(found.group(), call)),
                                (name, error) -> errorResult(name, error, call))
                        .thenApply(described -> withOperations(described, request, call))
                        .thenAccept(
                                described ->
                                        call.respond(
                                                new DescribeGroupsResponseData()
                                                        .setGroups(described)));
    }

    private List<DescribedGroup> withOperations(
            List<DescribedGroup> described, DescribeGroupsRequestData request, KafkaCall call) {
        for (var group : described) {
            if (request.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
                group.setAuthorizedOperations(
                        AuthorizedOperations.ofGroup(
                                groups.authorizedOperations(group.groupId(), call.caller())));
            }
        }
        return described;
    }

    private static DescribedGroup errorResult(String name, Errors error, KafkaCall call) {
        boolean reportsError =
                error != Errors.GROUP_ID_NOT_FOUND || call.version() >= FIRST_WITH_GROUP_NOT_FOUND;
        return new DescribedGroup()
                .setGroupId(name)
                .setGroupState(KafkaGroupStates.DEAD)
                .setErrorCode(reportsError ? error.code() : Errors.NONE.code());
    }

    private static DescribedGroup describe(GroupSnapshot group, KafkaCall call) {
        if (group.isConsumerProtocol()) {
            return errorResult(group.name(), Errors.GROUP_ID_NOT_FOUND, call);
        }
        var classic = group.classic();
        var protocol =
                classic.state() == ClassicGroupState.STABLE ? classic.generation().protocol() : "";
        return new DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(KafkaGroupStates.state(group))
                .setProtocolType(classic.protocolType())
                .setProtocolData(protocol)
                .setMembers(
                        classic.members().stream()
                                .map(member -> member(member.state(), protocol))
                                .toList());
    }

    private static DescribedGroupMember member(ClassicMember member, String protocol) {
        var result =
                new DescribedGroupMember()
                        .setMemberId(member.memberId())
                        .setGroupInstanceId(GroupMemberFields.orNull(member.instanceId()))
                        .setClientId(member.clientId())
                        .setClientHost(member.host())
                        .setMemberAssignment(member.assignment().toByteArray());
        return protocol.isEmpty()
                ? result
                : result.setMemberMetadata(member.metadata(protocol).toByteArray());
    }
}
