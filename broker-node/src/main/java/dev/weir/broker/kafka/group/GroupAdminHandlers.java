// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.admin.AuthorizedOperations;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.share.model.ShareAdminService;

import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Handles the requests that list, describe and delete the consumer groups that this node
/// coordinates. Share groups are listed and deleted with the same requests.
record GroupAdminHandlers(GroupService groups, ShareAdminService shares) {
    /// The first version that reports `GROUP_ID_NOT_FOUND`. Older versions report an unknown group
    /// as `Dead`, without an error.
    private static final int FIRST_WITH_GROUP_NOT_FOUND = 6;

    /// Handles `ListGroups`. Clients send the request to every broker.
    void list(ListGroupsRequestData request, KafkaCall call) {
        var response = new ListGroupsResponseData();
        var _ =
                groups.listLocal(call.caller(), GroupAdminHandlers::listing)
                        .thenCombine(shares.listLocal(call.caller()), GroupAdminHandlers::concat)
                        .thenApply(all -> all.filter(selection(request)))
                        .thenApply(matching -> response.setGroups(matching.toList()))
                        .exceptionally(
                                _ ->
                                        response.setErrorCode(
                                                Errors.COORDINATOR_LOAD_IN_PROGRESS.code()))
                        .thenAccept(call::respond);
    }

    private static Stream<ListedGroup> concat(
            List<ListedGroup> consumerGroups, List<ShareAdminService.Listing> shareGroups) {
        return Stream.concat(
                consumerGroups.stream(),
                shareGroups.stream().map(GroupAdminHandlers::shareListing));
    }

    private static ListedGroup shareListing(ShareAdminService.Listing group) {
        return new ListedGroup()
                .setGroupId(group.group())
                .setProtocolType("share")
                .setGroupState(KafkaGroupStates.ofShareGroup(group.members()))
                .setGroupType("share");
    }

    private static Predicate<ListedGroup> selection(ListGroupsRequestData request) {
        var isState = oneOf(request.statesFilter());
        var isType = oneOf(request.typesFilter());
        return group -> isState.test(group.groupState()) && isType.test(group.groupType());
    }

    private static Predicate<String> oneOf(List<String> filter) {
        var values = new TreeSet<String>(String.CASE_INSENSITIVE_ORDER);
        values.addAll(filter);
        return value -> values.isEmpty() || values.contains(value);
    }

    private static ListedGroup listing(GroupSnapshot group) {
        return new ListedGroup()
                .setGroupId(group.name())
                .setProtocolType(KafkaGroupStates.protocolType(group))
                .setGroupState(KafkaGroupStates.state(group))
                .setGroupType(KafkaGroupStates.type(group));
    }

    /// Handles `DeleteGroups`: deletes groups that have no members.
    void delete(DeleteGroupsRequestData request, KafkaCall call) {
        MultiGroupRequests.respond(
                call,
                new LinkedHashSet<>(request.groupsNames()),
                name ->
                        groups.deleteLocal(name, call.caller())
                                .thenApply(_ -> deleted(name, Errors.NONE)),
                GroupAdminHandlers::deleted,
                results -> {
                    var response = new DeleteGroupsResponseData();
                    response.results().addAll(results);
                    return response;
                });
    }

    private static DeletableGroupResult deleted(String name, Errors error) {
        return new DeletableGroupResult().setGroupId(name).setErrorCode(error.code());
    }

    /// Handles `DescribeGroups`: describes classic groups, including groups that have committed
    /// offsets but never had members. Unlike Kafka, it omits the metadata and assignment of a
    /// member if they name a topic that the caller may not describe.
    void describe(DescribeGroupsRequestData request, KafkaCall call) {
        MultiGroupRequests.respond(
                call,
                request.groups(),
                name ->
                        groups.describeLocal(name, call.caller())
                                .thenApply(found -> describe(found.group(), call)),
                (name, error) -> errorResult(name, error, call),
                described -> response(described, request, call));
    }

    private DescribeGroupsResponseData response(
            List<DescribedGroup> described, DescribeGroupsRequestData request, KafkaCall call) {
        for (var group : described) {
            if (request.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
                group.setAuthorizedOperations(
                        AuthorizedOperations.ofGroup(
                                groups.authorizedOperations(group.groupId(), call.caller())));
            }
        }
        return new DescribeGroupsResponseData().setGroups(described);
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
