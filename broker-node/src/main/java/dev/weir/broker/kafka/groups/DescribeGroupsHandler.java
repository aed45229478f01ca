// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicState;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.admin.Permissions;
import dev.weir.broker.security.Access;

import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Describes classic groups, and groups that have offsets but never had members.
public final class DescribeGroupsHandler implements Handler<DescribeGroupsRequestData> {

    /// Older clients take a group that there is not for one that is dead.
    private static final int FIRST_THAT_MISSES = 6;

    private final OwnGroups groups;
    private final Access access;

    public DescribeGroupsHandler(OwnGroups groups, Access access) {
        this.access = access;
        this.groups = groups;
    }

    @Override
    public void handle(DescribeGroupsRequestData request, Call call) {
        var _ =
                Several.ask(
                                call,
                                request.groups(),
                                name ->
                                        groups.describe(name, call.caller())
                                                .thenApply(group -> described(group, call)),
                                (name, why) -> refused(name, why, call))
                        .thenApply(described -> withOperations(described, request, call))
                        .thenAccept(
                                described ->
                                        call.answer(
                                                new DescribeGroupsResponseData()
                                                        .setGroups(described)));
    }

    private List<DescribedGroup> withOperations(
            List<DescribedGroup> described, DescribeGroupsRequestData request, Call call) {
        for (var group : described) {
            if (request.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
                group.setAuthorizedOperations(
                        Permissions.ofGroup(access, call.caller(), group.groupId()));
            }
        }
        return described;
    }

    private static DescribedGroup refused(String name, Errors why, Call call) {
        boolean isMissed = why != Errors.GROUP_ID_NOT_FOUND || call.version() >= FIRST_THAT_MISSES;
        return new DescribedGroup()
                .setGroupId(name)
                .setGroupState(GroupStates.DEAD)
                .setErrorCode(isMissed ? why.code() : Errors.NONE.code());
    }

    private static DescribedGroup described(GroupSnapshot group, Call call) {
        if (group.isConsumerProtocol()) {
            return refused(group.name(), Errors.GROUP_ID_NOT_FOUND, call);
        }
        var classic = group.classic();
        var protocol =
                classic.state() == ClassicState.STABLE ? classic.generation().protocol() : "";
        return new DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(GroupStates.state(group))
                .setProtocolType(classic.protocolType())
                .setProtocolData(protocol)
                .setMembers(
                        classic.members().stream()
                                .map(member -> member(member.state(), protocol))
                                .toList());
    }

    private static DescribedGroupMember member(ClassicMember member, String protocol) {
        var told =
                new DescribedGroupMember()
                        .setMemberId(member.memberId())
                        .setGroupInstanceId(Members.orNull(member.instanceId()))
                        .setClientId(member.clientId())
                        .setClientHost(member.host())
                        .setMemberAssignment(member.assignment().copy());
        return protocol.isEmpty() ? told : told.setMemberMetadata(member.metadata(protocol).copy());
    }
}
