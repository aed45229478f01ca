// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;

import java.util.LinkedHashSet;

/// Handles `DeleteGroups`: deletes groups that have no members.
record DeleteGroupsHandler(GroupService groups)
        implements KafkaApiHandler<DeleteGroupsRequestData> {

    @Override
    public void handle(DeleteGroupsRequestData request, KafkaCall call) {
        var _ =
                MultiGroupRequests.executeAll(
                                call,
                                new LinkedHashSet<>(request.groupsNames()),
                                name ->
                                        groups.deleteLocal(name, call.caller())
                                                .thenApply(
                                                        _ ->
                                                                new DeletableGroupResult()
                                                                        .setGroupId(name)),
                                (name, error) ->
                                        new DeletableGroupResult()
                                                .setGroupId(name)
                                                .setErrorCode(error.code()))
                        .thenAccept(
                                results -> {
                                    var response = new DeleteGroupsResponseData();
                                    response.results().addAll(results);
                                    call.respond(response);
                                });
    }
}
