// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.Memberships;
import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.ClassicProtocol;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.classic.core.ClassicSettings;
import dev.weir.broker.group.classic.core.Opaque;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;

import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.protocol.Errors;

/// A program wants to be in a classic group's next generation. It waits for the others.
public final class JoinGroupHandler implements Handler<JoinGroupRequestData> {

    private static final int FIRST_THAT_ASKS_TWICE = 4;
    private static final int FIRST_WITH_TYPE = 7;
    private static final int FIRST_THAT_SKIPS = 9;

    private final Memberships groups;

    public JoinGroupHandler(Memberships groups) {
        this.groups = groups;
    }

    @Override
    public void handle(JoinGroupRequestData request, Call call) {
        short version = call.version();
        if (request.sessionTimeoutMs() < ClassicSettings.MIN_SESSION_TIMEOUT_MS
                || request.sessionTimeoutMs() > ClassicSettings.MAX_SESSION_TIMEOUT_MS) {
            call.answer(refused(request, version, Errors.INVALID_SESSION_TIMEOUT));
            return;
        }
        var line = call.ofConnection(JoinedLine.class, JoinedLine::new);
        var member = member(request, call);
        var newMemberId = Members.newId(member.instanceId(), member.clientId());
        var _ =
                Several.one(
                                () ->
                                        groups.join(
                                                request.groupId(),
                                                number ->
                                                        new ClassicEvent.Joined(
                                                                number,
                                                                newMemberId,
                                                                member,
                                                                request.protocolType(),
                                                                call.version()
                                                                        >= FIRST_THAT_ASKS_TWICE,
                                                                call.version() >= FIRST_THAT_SKIPS),
                                                call.caller(),
                                                line::onceCut))
                        .thenApply(answer -> response(answer, request, call.version()))
                        .exceptionally(failure -> refused(request, version, GroupCodes.of(failure)))
                        .thenAccept(call::answer);
    }

    private static ClassicMember member(JoinGroupRequestData request, Call call) {
        int sessionMs = request.sessionTimeoutMs();
        return new ClassicMember(
                request.memberId(),
                Members.text(request.groupInstanceId()),
                Members.name(call),
                Members.host(call),
                sessionMs,
                // The oldest clients name one time for both.
                request.rebalanceTimeoutMs() > 0 ? request.rebalanceTimeoutMs() : sessionMs,
                request.protocols().stream()
                        .map(each -> new ClassicProtocol(each.name(), Opaque.of(each.metadata())))
                        .toList(),
                0,
                Opaque.EMPTY);
    }

    private static JoinGroupResponseData response(
            ClassicAnswer answer, JoinGroupRequestData request, short version) {
        return switch (answer) {
            case ClassicAnswer.Joined joined -> joined(joined, version);
            case ClassicAnswer.IdGiven(var memberId) ->
                    refused(request, version, Errors.MEMBER_ID_REQUIRED).setMemberId(memberId);
            case ClassicAnswer.Refused(var why) ->
                    refused(
                            request,
                            version,
                            why == ClassicRefusal.OTHER_KIND
                                    ? Errors.INCONSISTENT_GROUP_PROTOCOL
                                    : GroupCodes.of(why));
            default -> throw new IllegalStateException("not for a join: " + answer);
        };
    }

    private static JoinGroupResponseData joined(ClassicAnswer.Joined joined, short version) {
        var generation = joined.generation();
        var response =
                new JoinGroupResponseData()
                        .setGenerationId(generation.number())
                        .setProtocolName(generation.protocol())
                        .setLeader(joined.leaderId())
                        .setSkipAssignment(joined.isSkipping())
                        .setMemberId(joined.memberId());
        if (version >= FIRST_WITH_TYPE) {
            response.setProtocolType(generation.protocolType());
        }
        for (var member : joined.members()) {
            response.members()
                    .add(
                            new JoinGroupResponseMember()
                                    .setMemberId(member.memberId())
                                    .setGroupInstanceId(Members.orNull(member.instanceId()))
                                    .setMetadata(member.metadata(generation.protocol()).copy()));
        }
        return response;
    }

    private static JoinGroupResponseData refused(
            JoinGroupRequestData request, short version, Errors why) {
        return new JoinGroupResponseData()
                .setErrorCode(why.code())
                .setGenerationId(-1)
                .setProtocolName(version >= FIRST_WITH_TYPE ? null : "")
                .setMemberId(request.memberId());
    }
}
