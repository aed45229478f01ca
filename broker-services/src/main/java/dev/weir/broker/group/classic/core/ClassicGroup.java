// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One classic group: members that come together and share work by themselves.
///
/// ```
///   EMPTY ─ join ─▶ GATHERING ─ all are here ─▶ ASSIGNING ─ the leader has assigned ─▶ STABLE
///                       ▲                           │                                    │
///                       └───── somebody comes, goes, or is another than before ──────────┘
/// ```
///
/// Every gathering ends in a new generation. Members hear of it when they next ask for anything,
/// stop their work, and join again.
///
/// **Invariant:** who is not in the present generation commits nothing, and nobody hears of its
/// part of the work before everybody's is written down.
///
/// **Ownership:** not thread-safe; the group's shard drives it.
public final class ClassicGroup {

    /// The leader is told of everybody at once.
    private static final long MAX_GROUP_BYTES = 64L * 1024 * 1024;

    private final ClassicGroupSettings settings;
    private final ClassicRebalance rebalance;
    private final ClassicMemberSessions sessions;
    private final PendingMemberIds pendingIds;

    public ClassicGroup(ClassicGroupSettings settings) {
        this.settings = settings;
        this.rebalance = new ClassicRebalance(settings);
        this.sessions = rebalance.sessions();
        this.pendingIds = rebalance.pendingIds();
    }

    /// Takes a member in that an earlier coordinator wrote down.
    public void replay(ClassicMember member) {
        rebalance.replay(member);
    }

    /// An earlier coordinator removed a member.
    public void replayRemoved(String memberId) {
        rebalance.replayRemoved(memberId);
    }

    /// Takes the generation in that an earlier coordinator wrote down.
    public void replay(Generation last) {
        rebalance.replay(last);
    }

    /// Begins to coordinate after a replay.
    ///
    /// @param nowMs monotonic
    public void onLoaded(long nowMs) {
        rebalance.resume(nowMs);
    }

    /// Whether nobody is here, or on the way in.
    public boolean isEmpty() {
        return sessions.isEmpty() && pendingIds.isEmpty();
    }

    /// Returns whether the group has members. Clients that only received a member id do not count.
    public boolean hasMembers() {
        return !sessions.isEmpty();
    }

    /// Whether there is nothing to remember either.
    public boolean hasNoState() {
        return isEmpty() && rebalance.generation().equals(Generation.NONE);
    }

    /// Forgets that there ever were members. Only while there are none.
    public void clearGeneration(ClassicGroupOutput output) {
        rebalance.clearGeneration(output);
    }

    /// The group as it is now.
    public ClassicGroupSnapshot snapshot() {
        return new ClassicGroupSnapshot(
                rebalance.state(),
                rebalance.protocolType(),
                rebalance.generation(),
                sessions.all().stream().map(rebalance::memberSnapshot).toList());
    }

    /// The estimated heap of the members and the generation, in bytes.
    public long heapBytes() {
        return sessions.heapBytes()
                + (long) pendingIds.size() * ClassicHeapSizes.PENDING_ID_BYTES
                + ClassicHeapSizes.ofText(rebalance.protocolType())
                + ClassicHeapSizes.ofText(rebalance.generation().protocol());
    }

    /// Estimates by how many bytes a join increases [#heapBytes].
    public long growthBytes(ClassicRequest.Join request) {
        var member = request.member();
        var existing =
                member.memberId().isEmpty()
                        ? sessions.findByInstanceId(member.instanceId())
                        : sessions.find(member.memberId());
        return ClassicHeapSizes.ofJoin(member)
                - (existing == null ? 0 : ClassicHeapSizes.ofJoin(existing.member()))
                + ClassicHeapSizes.ofText(request.protocolType())
                - ClassicHeapSizes.ofText(rebalance.protocolType());
    }

    /// Estimates by how many bytes a leader's assignments increase [#heapBytes].
    public long growthBytes(ClassicRequest.Sync request) {
        long bytes = 0;
        for (var assignment : request.assignments().entrySet()) {
            var session = sessions.find(assignment.getKey());
            if (session != null) {
                bytes +=
                        ClassicHeapSizes.ofAssignment(assignment.getValue())
                                - ClassicHeapSizes.ofAssignment(session.member().assignment());
            }
        }
        return bytes;
    }

    /// Reacts to a question.
    ///
    /// @param nowMs monotonic
    public void handle(ClassicRequest event, long nowMs, ClassicGroupOutput output) {
        switch (event) {
            case ClassicRequest.Join request -> join(request, nowMs, output);
            case ClassicRequest.Sync request -> sync(request, nowMs, output);
            case ClassicRequest.Heartbeat(long callId, var identity) ->
                    heartbeat(callId, identity, output);
            case ClassicRequest.Leave(long callId, var members) ->
                    leave(callId, members, nowMs, output);
            case ClassicRequest.ConnectionClosed(long callId) ->
                    onConnectionClosed(callId, nowMs, output);
        }
    }

    /// Time has passed.
    ///
    /// @param nowMs monotonic
    public void expire(long nowMs, ClassicGroupOutput output) {
        rebalance.expire(nowMs, output);
    }

    /// When [#expire] next finds something to do, monotonic; [Long#MAX_VALUE] if never.
    public long deadlineMs() {
        return rebalance.deadlineMs();
    }

    /// Why a member may not commit how far it got; empty if it may. To commit is a sign of life.
    public Optional<ClassicGroupError> validateCommit(
            ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        var error = validateGeneration(identity);
        if (error.isEmpty() && rebalance.state() == ClassicGroupState.COMPLETING_REBALANCE) {
            return Optional.of(ClassicGroupError.REBALANCE_IN_PROGRESS);
        }
        var session = sessions.find(identity.memberId());
        if (error.isEmpty() && session != null) {
            session.confirmJoin();
            output.afterCommit(session::resetSessionTimeout);
        }
        return error;
    }

    private void join(ClassicRequest.Join request, long nowMs, ClassicGroupOutput output) {
        var member = request.member();
        boolean isNew = member.memberId().isEmpty() || pendingIds.remove(member.memberId());
        var existing =
                member.memberId().isEmpty()
                        ? sessions.findByInstanceId(member.instanceId())
                        : sessions.find(member.memberId());
        var error =
                (isNew ? Optional.<ClassicGroupError>empty() : validateMember(request))
                        .or(() -> validateJoin(request, existing));
        if (error.isPresent()) {
            reject(request.callId(), error.get(), output);
        } else if (existing == null) {
            addMember(request, nowMs, output);
        } else if (isNew) {
            replaceStaticMember(existing, request, nowMs, output);
        } else {
            rejoin(existing, request, nowMs, output);
        }
    }

    private Optional<ClassicGroupError> validateMember(ClassicRequest.Join request) {
        var member = request.member();
        return validateMember(
                new ClassicRequest.MemberIdentity(member.memberId(), member.instanceId(), 0));
    }

    private Optional<ClassicGroupError> validateJoin(
            ClassicRequest.Join request, @Nullable ClassicMemberSession existing) {
        var member = request.member();
        boolean isWritable =
                member.protocols().stream()
                        .allMatch(
                                protocol ->
                                        member.withSelectedProtocol(protocol.name())
                                                .fitsInRecord());
        if (!isWritable) {
            return Optional.of(ClassicGroupError.TOO_LARGE);
        }
        boolean isFull =
                sessions.size() + pendingIds.size() >= settings.maxMembers()
                        || sessions.sizeBytes() + member.sizeBytes() > MAX_GROUP_BYTES;
        if (existing == null && isFull) {
            return Optional.of(ClassicGroupError.GROUP_FULL);
        }
        boolean isAlone = sessions.size() == (existing == null ? 0 : 1);
        boolean isCompatible =
                !request.protocolType().isEmpty()
                        && (isAlone || request.protocolType().equals(rebalance.protocolType()))
                        && sessions.hasCommonProtocol(member.protocols(), existing);
        return isCompatible
                ? Optional.empty()
                : Optional.of(ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL);
    }

    private void addMember(ClassicRequest.Join request, long nowMs, ClassicGroupOutput output) {
        var member = request.member();
        if (member.memberId().isEmpty() && request.requiresKnownMemberId() && !member.isStatic()) {
            pendingIds.issue(request.newMemberId(), request.callId(), output);
            return;
        }
        var session =
                new ClassicMemberSession(
                        member.memberId().isEmpty()
                                ? member.withMemberId(request.newMemberId())
                                : member);
        sessions.add(session);
        rebalance.extendInitialDelay(nowMs);
        rebalance.awaitJoin(session, request, nowMs, output);
    }

    private void rejoin(
            ClassicMemberSession session,
            ClassicRequest.Join request,
            long nowMs,
            ClassicGroupOutput output) {
        var before = session.member();
        boolean isSame = before.protocols().equals(request.member().protocols());
        boolean isRetry =
                switch (rebalance.state()) {
                    case COMPLETING_REBALANCE -> isSame;
                    // A leader that asks again has seen that there is other work.
                    case STABLE -> isSame && !rebalance.isLeader(session);
                    case EMPTY, PREPARING_REBALANCE -> false;
                };
        if (isRetry) {
            // The answer was, that is.
            rebalance.respond(session, request.callId(), rebalance.joinResponse(session), output);
            return;
        }
        sessions.update(
                session, request.member().withAssignment(before.generation(), before.assignment()));
        rebalance.awaitJoin(session, request, nowMs, output);
    }

    /// A static member is back, as another process. Its part of the work is still its own, unless
    /// the group has to go another way because of it.
    private void replaceStaticMember(
            ClassicMemberSession session,
            ClassicRequest.Join request,
            long nowMs,
            ClassicGroupOutput output) {
        var oldId = session.member().memberId();
        boolean isLeader = rebalance.isLeader(session);
        rebalance.replace(session, request.member().withMemberId(request.newMemberId()), output);
        boolean keepsAssignment =
                rebalance.state() == ClassicGroupState.STABLE
                        && sessions.selectProtocol().equals(rebalance.generation().protocol());
        if (!keepsAssignment) {
            rebalance.awaitJoin(session, request, nowMs, output);
            return;
        }
        var response = rebalance.joinResponse(session);
        if (isLeader) {
            // Who cannot be told to leave the assignment alone must not believe that it leads.
            response =
                    request.supportsSkipAssignment()
                            ? response.withSkipAssignment()
                            : response.withLeader(oldId);
        }
        rebalance.respond(session, request.callId(), response, output);
    }

    private void sync(ClassicRequest.Sync request, long nowMs, ClassicGroupOutput output) {
        var error = validateGeneration(request.identity());
        var session = sessions.find(request.identity().memberId());
        var generation = rebalance.generation();
        boolean isProtocolMismatch =
                differs(request.protocolType(), generation.protocolType())
                        || differs(request.protocol(), generation.protocol());
        if (error.isPresent() || session == null) {
            reject(request.callId(), error.orElse(ClassicGroupError.UNKNOWN_MEMBER), output);
            return;
        }
        if (isProtocolMismatch) {
            reject(request.callId(), ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL, output);
            return;
        }
        session.confirmJoin();
        switch (rebalance.state()) {
            case EMPTY, PREPARING_REBALANCE ->
                    rebalance.respond(
                            session,
                            request.callId(),
                            rejected(ClassicGroupError.REBALANCE_IN_PROGRESS),
                            output);
            case COMPLETING_REBALANCE -> {
                rebalance.rejectPendingRequests(
                        session, ClassicGroupError.REBALANCE_IN_PROGRESS, output);
                session.awaitSync(request.callId());
                if (rebalance.isLeader(session)) {
                    rebalance.assign(request.assignments(), nowMs, output);
                }
            }
            case STABLE -> {
                session.markSynced();
                rebalance.respond(
                        session, request.callId(), rebalance.syncResponse(session), output);
            }
        }
    }

    private static boolean differs(String requested, String actual) {
        return !requested.isEmpty() && !requested.equals(actual);
    }

    private void heartbeat(
            long callId, ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        var error = validateGeneration(identity);
        var session = sessions.find(identity.memberId());
        if (error.isPresent() || session == null) {
            reject(callId, error.orElse(ClassicGroupError.UNKNOWN_MEMBER), output);
            return;
        }
        session.confirmJoin();
        boolean isRebalancing = rebalance.state() == ClassicGroupState.PREPARING_REBALANCE;
        var response =
                isRebalancing
                        ? rejected(ClassicGroupError.REBALANCE_IN_PROGRESS)
                        : new ClassicResponse.HeartbeatOk();
        rebalance.respond(session, callId, response, output);
    }

    private void leave(
            long callId,
            List<ClassicRequest.MemberIdentity> members,
            long nowMs,
            ClassicGroupOutput output) {
        int before = sessions.size();
        var errors = new ArrayList<Optional<ClassicGroupError>>();
        members.forEach(identity -> errors.add(remove(identity, output)));
        output.respond(callId, new ClassicResponse.Left(errors));
        advanceRebalance(sessions.size() < before, nowMs, output);
    }

    private Optional<ClassicGroupError> remove(
            ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        if (pendingIds.remove(identity.memberId())) {
            return Optional.empty();
        }
        boolean isByInstance = identity.memberId().isEmpty();
        var session =
                isByInstance
                        ? sessions.findByInstanceId(identity.instanceId())
                        : sessions.find(identity.memberId());
        var error = isByInstance ? Optional.<ClassicGroupError>empty() : validateMember(identity);
        if (error.isPresent() || session == null) {
            return Optional.of(error.orElse(ClassicGroupError.UNKNOWN_MEMBER));
        }
        rebalance.remove(session, output);
        return Optional.empty();
    }

    private void onConnectionClosed(long callId, long nowMs, ClassicGroupOutput output) {
        pendingIds.onConnectionClosed(callId);
        int before = sessions.size();
        for (var session : sessions.all()) {
            boolean shouldRemove =
                    session.hasUnconfirmedJoin(callId) && !session.member().isStatic();
            if (session.onConnectionClosed(callId)) {
                session.resetSessionTimeout(nowMs);
            }
            if (shouldRemove) {
                rebalance.remove(session, output);
            }
        }
        advanceRebalance(sessions.size() < before, nowMs, output);
    }

    private void advanceRebalance(
            boolean hasRemovedMembers, long nowMs, ClassicGroupOutput output) {
        if (hasRemovedMembers) {
            rebalance.prepareRebalance(nowMs, output);
        } else {
            rebalance.maybeCompleteJoin(nowMs, output);
        }
    }

    /// Why somebody is not heard who says to be in the present generation.
    private Optional<ClassicGroupError> validateGeneration(ClassicRequest.MemberIdentity identity) {
        return validateMember(identity)
                .or(
                        () ->
                                identity.generation() == rebalance.generation().number()
                                        ? Optional.empty()
                                        : Optional.of(ClassicGroupError.ILLEGAL_GENERATION));
    }

    /// Why somebody is not who it says.
    private Optional<ClassicGroupError> validateMember(ClassicRequest.MemberIdentity identity) {
        if (!identity.instanceId().isEmpty()) {
            var holder = sessions.findByInstanceId(identity.instanceId());
            if (holder == null) {
                return Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
            }
            if (!holder.member().memberId().equals(identity.memberId())) {
                return Optional.of(ClassicGroupError.FENCED_INSTANCE_ID);
            }
        }
        return sessions.find(identity.memberId()) == null
                ? Optional.of(ClassicGroupError.UNKNOWN_MEMBER)
                : Optional.empty();
    }

    private static ClassicResponse rejected(ClassicGroupError error) {
        return new ClassicResponse.Rejected(error);
    }

    private static void reject(long callId, ClassicGroupError error, ClassicGroupOutput output) {
        output.respond(callId, rejected(error));
    }
}
