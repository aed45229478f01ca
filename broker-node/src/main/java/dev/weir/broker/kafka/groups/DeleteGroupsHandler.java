// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.OwnGroups;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;

import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;

import java.util.LinkedHashSet;

/// Forgets groups without members.
public final class DeleteGroupsHandler implements Handler<DeleteGroupsRequestData> {

    private final OwnGroups groups;

    public DeleteGroupsHandler(OwnGroups groups) {
        this.groups = groups;
    }

    @Override
    public void handle(DeleteGroupsRequestData request, Call call) {
        var _ =
                Several.ask(
                                call,
                                new LinkedHashSet<>(request.groupsNames()),
                                name ->
                                        groups.delete(name, call.caller())
                                                .thenApply(
                                                        _ ->
                                                                new DeletableGroupResult()
                                                                        .setGroupId(name)),
                                (name, why) ->
                                        new DeletableGroupResult()
                                                .setGroupId(name)
                                                .setErrorCode(why.code()))
                        .thenAccept(
                                results -> {
                                    var response = new DeleteGroupsResponseData();
                                    response.results().addAll(results);
                                    call.answer(response);
                                });
    }
}
