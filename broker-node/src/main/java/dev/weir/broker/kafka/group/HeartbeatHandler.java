// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Handles `Heartbeat` for classic groups: renews a member's session and reports whether the member
/// must rejoin.
record HeartbeatHandler(GroupService groups) implements KafkaApiHandler<HeartbeatRequestData> {

    @Override
    public void handle(HeartbeatRequestData request, KafkaCall call) {
        var identity =
                GroupMemberFields.identity(
                        request.memberId(), request.groupInstanceId(), request.generationId());
        var _ =
                groups.submitClassic(
                                request.groupId(),
                                requestId -> new ClassicRequest.Heartbeat(requestId, identity),
                                call.caller())
                        .thenApply(HeartbeatHandler::code)
                        .exceptionally(GroupErrorMapper::of)
                        .thenAccept(
                                error ->
                                        call.respond(
                                                new HeartbeatResponseData()
                                                        .setErrorCode(error.code())));
    }

    private static Errors code(ClassicResponse result) {
        return result instanceof ClassicResponse.Rejected(var reason)
                ? GroupErrorMapper.of(reason)
                : Errors.NONE;
    }
}
