// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicRequest.MemberIdentity;
import dev.weir.broker.service.group.classic.core.ClassicResponse;

import java.util.HashSet;
import java.util.Optional;

/// Passes a group member's request to the handler for its protocol: the classic protocol, or
/// server-side assignment (KIP-848). One group can have members of both protocols, so this class
/// also enforces the rules for mixing them:
///
/// - In a mixed group, the coordinator assigns all partitions. Mixing is refused if the coordinator
///   cannot do so for the classic members, for example because they are not consumers.
/// - Member ids and instance ids are unique across both protocols. If a static member (KIP-345)
///   joins with an instance id that a member of the other protocol has, the old member is replaced
///   and fenced. However, if the old member is still connected by a gRPC stream, the new member is
///   rejected instead.
///
/// Not thread-safe: it works directly on the state of its [Group].
record MemberRequestDispatcher(
        String group,
        PersistentGroupState contents,
        ConsumerGroup consumers,
        ClassicGroup classic) {

    /// Handles an event of a member with server-side assignment.
    void handle(
            GroupEvent.ConsumerEvent event, CoordinatorTimestamp time, CoordinatorResult result) {
        var instanceId = "";
        if (event instanceof GroupEvent.Joined joined) {
            if (!admitsServerSideMember()) {
                result.addEffect(
                        new GroupEffect.StreamEnded(joined.stream(), GroupError.WRONG_GROUP_TYPE));
                return;
            }
            instanceId = joined.instanceId();
        } else if (event instanceof GroupEvent.Heartbeat heartbeat) {
            var error = validate(heartbeat);
            if (error.isPresent()) {
                result.addEffect(new GroupEffect.StatusResponse(heartbeat.callId(), error));
                return;
            }
            instanceId = heartbeat.instanceId();
        }
        consumers.handle(event, time, result);
        if (classic.hasInstance(instanceId) && consumers.hasInstance(instanceId)) {
            classic.fence(
                    instanceId, time.nowMs(), new ClassicOutputAdapter(group, contents, result));
        }
    }

    private Optional<GroupError> validate(GroupEvent.Heartbeat heartbeat) {
        if (heartbeat.epoch() != 0 && classic.hasInstance(heartbeat.instanceId())) {
            return Optional.of(GroupError.MEMBER_MOVED);
        }
        if (heartbeat.epoch() == 0 && !admitsServerSideMember()) {
            return Optional.of(GroupError.WRONG_GROUP_TYPE);
        }
        return classic.hasMember(heartbeat.memberId())
                ? Optional.of(GroupError.UNKNOWN_MEMBER)
                : Optional.empty();
    }

    private boolean admitsServerSideMember() {
        return classic.isEmpty()
                || !contents.members().isEmpty()
                || classic.allowsServerSideAssignment();
    }

    /// Handles a request of the classic protocol.
    void handle(ClassicRequest request, CoordinatorTimestamp time, CoordinatorResult result) {
        var output = new ClassicOutputAdapter(group, contents, result);
        if (contents.members().isEmpty()) {
            classic.handle(request, time.nowMs(), output);
            return;
        }
        var error = validate(request);
        if (error.isPresent()) {
            output.respond(request.callId(), new ClassicResponse.Rejected(error.get()));
        } else if (request instanceof ClassicRequest.Leave leave) {
            // Administrators remove the members of either protocol with this request.
            var removed = new HashSet<MemberIdentity>();
            for (var identity : leave.members()) {
                if (consumers.removeByIdentity(identity, result)) {
                    removed.add(identity);
                }
            }
            classic.leave(leave, removed::remove, time.nowMs(), output);
        } else {
            classic.handle(request, time.nowMs(), output);
            if (request instanceof ClassicRequest.Join join
                    && classic.hasInstance(join.member().instanceId())) {
                var predecessor = new MemberIdentity("", join.member().instanceId(), 0);
                var _ = consumers.removeByIdentity(predecessor, result);
            }
        }
    }

    private Optional<ClassicGroupError> validate(ClassicRequest request) {
        return switch (request) {
            case ClassicRequest.Join join when !join.isFromConsumer() ->
                    Optional.of(ClassicGroupError.WRONG_GROUP_TYPE);
            case ClassicRequest.Join join
                    when join.member().memberId().isEmpty()
                            && !consumers.hasRoomFor(join.member().instanceId()) ->
                    Optional.of(ClassicGroupError.GROUP_FULL);
            case ClassicRequest.Join join ->
                    validate(join.member().memberId(), join.member().instanceId());
            case ClassicRequest.Sync sync ->
                    validate(sync.identity().memberId(), sync.identity().instanceId());
            case ClassicRequest.Heartbeat(_, var identity) ->
                    validate(identity.memberId(), identity.instanceId());
            case ClassicRequest.Leave _, ClassicRequest.ConnectionClosed _ -> Optional.empty();
        };
    }

    /// Returns an error if a classic member names an id that a member of the other protocol has.
    private Optional<ClassicGroupError> validate(String memberId, String instanceId) {
        if (contents.member(memberId).isPresent()) {
            return Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
        }
        boolean isFenced =
                consumers.isReplaced(memberId, instanceId)
                        || consumers.hasConnectedInstance(instanceId);
        return isFenced ? Optional.of(ClassicGroupError.FENCED_INSTANCE_ID) : Optional.empty();
    }
}
