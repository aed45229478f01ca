// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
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
record ListGroupsHandler(GroupService groups) implements KafkaApiHandler<ListGroupsRequestData> {

    @Override
    public void handle(ListGroupsRequestData request, KafkaCall call) {
        var response = new ListGroupsResponseData();
        var _ =
                groups.listLocal(call.caller(), ListGroupsHandler::listing)
                        .thenApply(all -> all.stream().filter(each -> matches(each, request)))
                        .thenApply(matching -> response.setGroups(matching.toList()))
                        .exceptionally(
                                _ ->
                                        response.setErrorCode(
                                                Errors.COORDINATOR_LOAD_IN_PROGRESS.code()))
                        .thenAccept(call::respond);
    }

    private static boolean matches(ListedGroup group, ListGroupsRequestData request) {
        return isOneOf(group.groupState(), request.statesFilter())
                && isOneOf(group.groupType(), request.typesFilter());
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
