// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicGroupSettings;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;

import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.protocol.Errors;

/// Handles `JoinGroup`: adds a member to the next generation of a classic group. The response is
/// delayed until the join phase of the rebalance completes.
record JoinGroupHandler(GroupService groups) implements KafkaApiHandler<JoinGroupRequestData> {

    private static final int FIRST_REQUIRING_MEMBER_ID = 4;
    private static final int FIRST_WITH_TYPE = 7;
    private static final int FIRST_WITH_SKIP_ASSIGNMENT = 9;

    @Override
    public void handle(JoinGroupRequestData request, KafkaCall call) {
        short version = call.version();
        if (request.sessionTimeoutMs() < ClassicGroupSettings.MIN_SESSION_TIMEOUT_MS
                || request.sessionTimeoutMs() > ClassicGroupSettings.MAX_SESSION_TIMEOUT_MS) {
            call.respond(errorResponse(request, version, Errors.INVALID_SESSION_TIMEOUT));
            return;
        }
        var connection =
                call.connectionAttribute(JoinGroupConnection.class, JoinGroupConnection::new);
        var member = member(request, call);
        var newMemberId = GroupMemberFields.newId(member.instanceId(), member.clientId());
        var _ =
                groups.join(
                                request.groupId(),
                                (requestId, mayDescribe) ->
                                        new ClassicRequest.Join(
                                                requestId,
                                                newMemberId,
                                                member,
                                                request.protocolType(),
                                                call.version() >= FIRST_REQUIRING_MEMBER_ID,
                                                call.version() >= FIRST_WITH_SKIP_ASSIGNMENT,
                                                mayDescribe),
                                call.caller(),
                                connection::setOnClose)
                        .thenApply(result -> response(result, request, call.version()))
                        .exceptionally(
                                failure ->
                                        errorResponse(
                                                request, version, GroupErrorMapper.of(failure)))
                        .thenAccept(call::respond);
    }

    private static ClassicMember member(JoinGroupRequestData request, KafkaCall call) {
        int sessionTimeoutMs = request.sessionTimeoutMs();
        return new ClassicMember(
                request.memberId(),
                GroupMemberFields.orEmpty(request.groupInstanceId()),
                GroupMemberFields.clientId(call),
                GroupMemberFields.host(call),
                sessionTimeoutMs,
                // Version 0 has no rebalance timeout and uses the session timeout for both.
                request.rebalanceTimeoutMs() > 0 ? request.rebalanceTimeoutMs() : sessionTimeoutMs,
                request.protocols().stream()
                        .map(
                                each ->
                                        new ClassicProtocol(
                                                each.name(), OpaqueBytes.of(each.metadata())))
                        .toList(),
                0,
                OpaqueBytes.EMPTY);
    }

    private static JoinGroupResponseData response(
            ClassicResponse result, JoinGroupRequestData request, short version) {
        return switch (result) {
            case ClassicResponse.Joined joined -> joinedResponse(joined, version);
            case ClassicResponse.MemberIdRequired(var memberId) ->
                    errorResponse(request, version, Errors.MEMBER_ID_REQUIRED)
                            .setMemberId(memberId);
            case ClassicResponse.Rejected(var reason) ->
                    errorResponse(
                            request,
                            version,
                            reason == ClassicGroupError.WRONG_GROUP_TYPE
                                    ? Errors.INCONSISTENT_GROUP_PROTOCOL
                                    : GroupErrorMapper.of(reason));
            default ->
                    throw new IllegalStateException("unexpected result for JoinGroup: " + result);
        };
    }

    private static JoinGroupResponseData joinedResponse(
            ClassicResponse.Joined joined, short version) {
        var generation = joined.generation();
        var response =
                new JoinGroupResponseData()
                        .setGenerationId(generation.number())
                        .setProtocolName(generation.protocol())
                        .setLeader(joined.leaderId())
                        .setSkipAssignment(joined.skipAssignment())
                        .setMemberId(joined.memberId());
        if (version >= FIRST_WITH_TYPE) {
            response.setProtocolType(generation.protocolType());
        }
        for (var member : joined.members()) {
            response.members()
                    .add(
                            new JoinGroupResponseMember()
                                    .setMemberId(member.memberId())
                                    .setGroupInstanceId(
                                            GroupMemberFields.orNull(member.instanceId()))
                                    .setMetadata(
                                            member.metadata(generation.protocol()).toByteArray()));
        }
        return response;
    }

    private static JoinGroupResponseData errorResponse(
            JoinGroupRequestData request, short version, Errors reason) {
        return new JoinGroupResponseData()
                .setErrorCode(reason.code())
                .setGenerationId(-1)
                .setProtocolName(version >= FIRST_WITH_TYPE ? null : "")
                .setMemberId(request.memberId());
    }

    /// Per-connection state that notifies the group coordinator when a connection that carried a
    /// `JoinGroup` request closes. The coordinator then stops waiting for a member that cannot have
    /// received its join response.
    ///
    /// Not thread-safe: confined to the connection's event loop.
    private static final class JoinGroupConnection implements AutoCloseable {

        private Runnable action = () -> {};

        /// Sets the action to run on close, replacing that of any earlier join.
        void setOnClose(Runnable next) {
            action = next;
        }

        @Override
        public void close() {
            action.run();
        }
    }
}
