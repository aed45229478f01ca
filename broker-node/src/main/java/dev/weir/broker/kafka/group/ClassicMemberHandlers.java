// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;

import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Handles the requests that the members of a classic group send after `JoinGroup`.
record ClassicMemberHandlers(GroupService groups) {
    private static final int FIRST_WITH_BATCHED_LEAVE = 3;

    /// Handles `SyncGroup`: the group leader submits the assignments, and each member receives its
    /// own.
    void sync(SyncGroupRequestData request, KafkaCall call) {
        var identity =
                GroupMemberFields.identity(
                        request.memberId(), request.groupInstanceId(), request.generationId());
        var type = GroupMemberFields.orEmpty(request.protocolType());
        var protocol = GroupMemberFields.orEmpty(request.protocolName());
        var assignments = new HashMap<String, OpaqueBytes>();
        for (var each : request.assignments()) {
            assignments.put(each.memberId(), OpaqueBytes.of(each.assignment()));
        }
        submit(
                request.groupId(),
                callId -> new ClassicRequest.Sync(callId, identity, type, protocol, assignments),
                call,
                result -> synced((ClassicResponse.Synced) result),
                new SyncGroupResponseData()::setErrorCode);
    }

    private static SyncGroupResponseData synced(ClassicResponse.Synced result) {
        return new SyncGroupResponseData()
                .setProtocolType(result.generation().protocolType())
                .setProtocolName(result.generation().protocol())
                .setAssignment(result.assignment().toByteArray());
    }

    /// Handles `Heartbeat`: renews a member's session and reports whether the member must rejoin.
    void heartbeat(HeartbeatRequestData request, KafkaCall call) {
        var identity =
                GroupMemberFields.identity(
                        request.memberId(), request.groupInstanceId(), request.generationId());
        var response = new HeartbeatResponseData();
        submit(
                request.groupId(),
                callId -> new ClassicRequest.Heartbeat(callId, identity),
                call,
                _ -> response,
                response::setErrorCode);
    }

    /// Handles `LeaveGroup`: removes one or more members.
    void leave(LeaveGroupRequestData request, KafkaCall call) {
        boolean isSingle = call.version() < FIRST_WITH_BATCHED_LEAVE;
        var members =
                isSingle
                        ? List.of(new MemberIdentity().setMemberId(request.memberId()))
                        : request.members();
        var identities = new ArrayList<ClassicRequest.MemberIdentity>();
        for (var each : members) {
            identities.add(GroupMemberFields.identity(each.memberId(), each.groupInstanceId(), 0));
        }
        submit(
                request.groupId(),
                callId -> new ClassicRequest.Leave(callId, identities),
                call,
                result -> left((ClassicResponse.Left) result, members, isSingle),
                new LeaveGroupResponseData()::setErrorCode);
    }

    private static LeaveGroupResponseData left(
            ClassicResponse.Left result, List<MemberIdentity> members, boolean isSingle) {
        var results = new ArrayList<MemberResponse>();
        for (int i = 0; i < members.size(); i++) {
            var error = result.errors().get(i).map(GroupErrorMapper::of).orElse(Errors.NONE);
            results.add(
                    new MemberResponse()
                            .setMemberId(members.get(i).memberId())
                            .setGroupInstanceId(members.get(i).groupInstanceId())
                            .setErrorCode(error.code()));
        }
        return isSingle
                ? new LeaveGroupResponseData().setErrorCode(results.getFirst().errorCode())
                : new LeaveGroupResponseData().setMembers(results);
    }

    /// @param onError builds the response for the code of a rejection or failure
    private void submit(
            String group,
            LongFunction<ClassicRequest> request,
            KafkaCall call,
            Function<ClassicResponse, ApiMessage> onSuccess,
            Function<Short, ApiMessage> onError) {
        Function<ClassicResponse, ApiMessage> response =
                result ->
                        result instanceof ClassicResponse.Rejected(var reason)
                                ? onError.apply(GroupErrorMapper.of(reason).code())
                                : onSuccess.apply(result);
        var _ =
                groups.submitClassic(group, request, call.caller())
                        .thenApply(response)
                        .exceptionally(
                                failure -> onError.apply(GroupErrorMapper.of(failure).code()))
                        .thenAccept(call::respond);
    }
}
