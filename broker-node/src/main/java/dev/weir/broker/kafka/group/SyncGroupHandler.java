// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.broker.group.classic.core.OpaqueBytes;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.HashMap;

/// Handles `SyncGroup` for classic groups: the group leader submits the assignments, and each
/// member receives its own.
record SyncGroupHandler(GroupService groups) implements KafkaApiHandler<SyncGroupRequestData> {

    @Override
    public void handle(SyncGroupRequestData request, KafkaCall call) {
        var identity =
                GroupMemberFields.identity(
                        request.memberId(), request.groupInstanceId(), request.generationId());
        var assignments = new HashMap<String, OpaqueBytes>();
        request.assignments()
                .forEach(
                        each ->
                                assignments.put(
                                        each.memberId(), OpaqueBytes.of(each.assignment())));
        var _ =
                groups.submitClassic(
                                request.groupId(),
                                requestId ->
                                        new ClassicRequest.Sync(
                                                requestId,
                                                identity,
                                                GroupMemberFields.orEmpty(request.protocolType()),
                                                GroupMemberFields.orEmpty(request.protocolName()),
                                                assignments),
                                call.caller())
                        .thenApply(SyncGroupHandler::response)
                        .exceptionally(failure -> errorResponse(GroupErrorMapper.of(failure)))
                        .thenAccept(call::respond);
    }

    private static SyncGroupResponseData response(ClassicResponse result) {
        return switch (result) {
            case ClassicResponse.Synced(var generation, var assignment) ->
                    new SyncGroupResponseData()
                            .setProtocolType(generation.protocolType())
                            .setProtocolName(generation.protocol())
                            .setAssignment(assignment.toByteArray());
            case ClassicResponse.Rejected(var reason) -> errorResponse(GroupErrorMapper.of(reason));
            default ->
                    throw new IllegalStateException("unexpected result for SyncGroup: " + result);
        };
    }

    private static SyncGroupResponseData errorResponse(Errors reason) {
        return new SyncGroupResponseData().setErrorCode(reason.code());
    }
}
