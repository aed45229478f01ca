// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.group.GroupService;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;

/// Handles `LeaveGroup`: removes one or more members from a classic group.
record LeaveGroupHandler(GroupService groups) implements KafkaApiHandler<LeaveGroupRequestData> {

    private static final int FIRST_WITH_BATCHING = 3;

    @Override
    public void handle(LeaveGroupRequestData request, KafkaCall call) {
        boolean isSingle = call.version() < FIRST_WITH_BATCHING;
        var members =
                isSingle
                        ? List.of(new MemberIdentity().setMemberId(request.memberId()))
                        : request.members();
        var identities =
                members.stream()
                        .map(
                                each ->
                                        GroupMemberFields.identity(
                                                each.memberId(), each.groupInstanceId(), 0))
                        .toList();
        var _ =
                groups.submitClassic(
                                request.groupId(),
                                requestId -> new ClassicRequest.Leave(requestId, identities),
                                call.caller())
                        .thenApply(result -> response(result, members, isSingle))
                        .exceptionally(failure -> errorResponse(GroupErrorMapper.of(failure)))
                        .thenAccept(call::respond);
    }

    private static LeaveGroupResponseData response(
            ClassicResponse result, List<MemberIdentity> members, boolean isSingle) {
        return switch (result) {
            case ClassicResponse.Left(var rejections) -> {
                var codes =
                        rejections.stream()
                                .map(reason -> reason.map(GroupErrorMapper::of).orElse(Errors.NONE))
                                .toList();
                if (isSingle) {
                    yield errorResponse(codes.getFirst());
                }
                var response = new LeaveGroupResponseData();
                for (int i = 0; i < members.size(); i++) {
                    response.members()
                            .add(
                                    new MemberResponse()
                                            .setMemberId(members.get(i).memberId())
                                            .setGroupInstanceId(members.get(i).groupInstanceId())
                                            .setErrorCode(codes.get(i).code()));
                }
                yield response;
            }
            case ClassicResponse.Rejected(var reason) -> errorResponse(GroupErrorMapper.of(reason));
            default ->
                    throw new IllegalStateException("unexpected result for LeaveGroup: " + result);
        };
    }

    private static LeaveGroupResponseData errorResponse(Errors reason) {
        return new LeaveGroupResponseData().setErrorCode(reason.code());
    }
}
