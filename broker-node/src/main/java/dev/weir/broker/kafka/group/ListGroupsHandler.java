// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.LocalGroupService;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Handles `ListGroups`: lists the groups that this node coordinates. Clients send the request to
/// every broker.
public final class ListGroupsHandler implements KafkaApiHandler<ListGroupsRequestData> {

    private final LocalGroupService groups;

    public ListGroupsHandler(LocalGroupService groups) {
        this.groups = groups;
    }

    @Override
    public void handle(ListGroupsRequestData request, KafkaCall call) {
        var _ =
                groups.list(call.caller())
                        .thenApply(
                                all ->
                                        new ListGroupsResponseData()
                                                .setGroups(
                                                        all.stream()
                                                                .filter(
                                                                        group ->
                                                                                matchesFilters(
                                                                                        group,
                                                                                        request))
                                                                .map(ListGroupsHandler::listing)
                                                                .toList()))
                        .exceptionally(
                                _ ->
                                        new ListGroupsResponseData()
                                                .setErrorCode(
                                                        Errors.COORDINATOR_LOAD_IN_PROGRESS.code()))
                        .thenAccept(call::respond);
    }

    private static boolean matchesFilters(GroupSnapshot group, ListGroupsRequestData request) {
        return isOneOf(KafkaGroupStates.state(group), request.statesFilter())
                && isOneOf(KafkaGroupStates.type(group), request.typesFilter());
    }

    private static boolean isOneOf(String value, List<String> filter) {
        return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
    }

    private static ListedGroup listing(GroupSnapshot group) {
        return new ListedGroup()
                .setGroupId(group.name())
                .setProtocolType(KafkaGroupStates.protocolType(group))
                .setGroupState(KafkaGroupStates.state(group))
                .setGroupType(KafkaGroupStates.type(group));
    }
}
