// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.LocalGroupService;
import dev.weir.broker.group.classic.core.ClassicGroupState;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.security.AccessControl;

import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Handles `DescribeGroups`: describes classic groups, including groups that have committed offsets
/// but never had members.
public final class DescribeGroupsHandler implements KafkaApiHandler<DescribeGroupsRequestData> {

    /// The first version that reports `GROUP_ID_NOT_FOUND`. Older versions report an unknown group
    /// as `Dead`, without an error.
    private static final int FIRST_WITH_GROUP_NOT_FOUND = 6;

    private final LocalGroupService groups;
    private final AccessControl access;

    public DescribeGroupsHandler(LocalGroupService groups, AccessControl access) {
        this.access = access;
        this.groups = groups;
    }

    @Override
    public void handle(DescribeGroupsRequestData request, KafkaCall call) {
        var _ =
                MultiGroupRequests.executeAll(
                                call,
                                request.groups(),
                                name ->
                                        groups.describe(name, call.caller())
                                                .thenApply(group -> describe(group, call)),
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
                        AuthorizedOperations.ofGroup(access, call.caller(), group.groupId()));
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
