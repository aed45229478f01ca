// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Brings a group's members together, generation after generation, and has written down who does
/// what.
final class ClassicRebalance {

    private final ClassicGroupSettings settings;
    private final ClassicMemberSessions sessions = new ClassicMemberSessions();
    private final PendingMemberIds pendingIds;

    /// Ids of the members in the log.
    private final Set<String> persistedIds = new HashSet<>();

    private ClassicGroupState state = ClassicGroupState.EMPTY;
    private Generation generation = Generation.NONE;
    private String protocolType = "";

    /// While members gather: the next generation begins not before, and not after.
    private long initialDelayEndMs;

    private long joinDeadlineMs = ClassicMemberSession.NEVER;

    /// Who has not asked for its part by then is removed.
    private long syncDeadlineMs = ClassicMemberSession.NEVER;

    ClassicRebalance(ClassicGroupSettings settings) {
        this.settings = settings;
        this.pendingIds = new PendingMemberIds(settings.pendingMemberTimeoutMs());
    }

    ClassicMemberSessions sessions() {
        return sessions;
    }

    PendingMemberIds pendingIds() {
        return pendingIds;
    }

    ClassicGroupState state() {
        return state;
    }

    Generation generation() {
        return generation;
    }

    /// What kind of programs the members are.
    String protocolType() {
        return protocolType;
    }

    void replay(ClassicMember member) {
        replayRemoved(member.memberId());
        persistedIds.add(member.memberId());
        sessions.add(new ClassicMemberSession(member));
    }

    void replayRemoved(String memberId) {
        persistedIds.remove(memberId);
        sessions.remove(memberId);
    }

    void replay(Generation last) {
        generation = last;
        protocolType = last.protocolType();
    }

    /// Goes on after a replay: everybody has the time of its session to be heard of.
    void resume(long nowMs) {
        sessions.all().forEach(session -> session.resetSessionTimeout(nowMs));
        boolean isComplete =
                sessions.size() == generation.members()
                        && sessions.allMatch(
                                session -> session.member().generation() == generation.number());
        if (sessions.isEmpty()) {
            state = ClassicGroupState.EMPTY;
        } else if (isComplete) {
            state = ClassicGroupState.STABLE;
        } else {
            // The next one was written down in part, so nobody has heard of it.
            state = ClassicGroupState.PREPARING_REBALANCE;
            initialDelayEndMs = nowMs;
            joinDeadlineMs = nowMs + sessions.rebalanceTimeoutMs();
        }
    }

    void clearGeneration(ClassicGroupOutput output) {
        protocolType = "";
        if (!generation.equals(Generation.NONE)) {
            generation = Generation.NONE;
            output.save(generation);
        }
    }

    boolean isLeader(ClassicMemberSession session) {
        return session.member().memberId().equals(generation.leaderId());
    }

    /// Answers a member, whose silence counts from when it hears that.
    void respond(
            ClassicMemberSession session,
            long callId,
            ClassicResponse response,
            ClassicGroupOutput output) {
        session.suspendSessionTimeout();
        output.respond(callId, response);
        output.afterCommit(session::resetSessionTimeout);
    }

    /// Nobody waits for what the member asked before.
    void rejectPendingRequests(
            ClassicMemberSession session, ClassicGroupError error, ClassicGroupOutput output) {
        if (session.hasJoined()) {
            output.respond(session.takeJoinCallId(), new ClassicResponse.Rejected(error));
        }
        if (session.isAwaitingSync()) {
            output.respond(session.takeSyncCallId(), new ClassicResponse.Rejected(error));
        }
    }

    void remove(ClassicMemberSession session, ClassicGroupOutput output) {
        rejectPendingRequests(session, ClassicGroupError.UNKNOWN_MEMBER, output);
        sessions.remove(session.member().memberId());
    }

    /// A member waits for the next generation.
    void awaitJoin(
            ClassicMemberSession session,
            ClassicRequest.Join request,
            long nowMs,
            ClassicGroupOutput output) {
        rejectPendingRequests(session, ClassicGroupError.REBALANCE_IN_PROGRESS, output);
        protocolType = request.protocolType();
        session.awaitJoin(request.callId());
        prepareRebalance(nowMs, output);
    }

    /// Somebody new is here: others who start with it may be on their way.
    void extendInitialDelay(long nowMs) {
        if (state == ClassicGroupState.PREPARING_REBALANCE && initialDelayEndMs > nowMs) {
            initialDelayEndMs =
                    Math.min(nowMs + settings.initialRebalanceDelayMs(), joinDeadlineMs);
        }
    }

    /// The group needs a new generation.
    void prepareRebalance(long nowMs, ClassicGroupOutput output) {
        if (state != ClassicGroupState.PREPARING_REBALANCE) {
            for (var session : sessions.all()) {
                if (session.isAwaitingSync()) {
                    var rejected =
                            new ClassicResponse.Rejected(ClassicGroupError.REBALANCE_IN_PROGRESS);
                    respond(session, session.takeSyncCallId(), rejected, output);
                }
            }
            joinDeadlineMs = nowMs + sessions.rebalanceTimeoutMs();
            initialDelayEndMs =
                    state == ClassicGroupState.EMPTY
                            ? Math.min(nowMs + settings.initialRebalanceDelayMs(), joinDeadlineMs)
                            : nowMs;
            syncDeadlineMs = ClassicMemberSession.NEVER;
            state = ClassicGroupState.PREPARING_REBALANCE;
        }
        maybeCompleteJoin(nowMs, output);
    }

    /// Begins the next generation if all are here, or those who are not had time enough.
    void maybeCompleteJoin(long nowMs, ClassicGroupOutput output) {
        if (state != ClassicGroupState.PREPARING_REBALANCE || nowMs < joinCompletesAtMs()) {
            return;
        }
        for (var session : sessions.all()) {
            if (!session.hasJoined() && !session.member().isStatic()) {
                remove(session, output);
            }
        }
        var joinedSessions =
                sessions.all().stream().filter(ClassicMemberSession::hasJoined).toList();
        if (sessions.isEmpty()) {
            transitionToEmpty(output);
        } else if (joinedSessions.isEmpty()) {
            // Only static ones, who are given up when their sessions end.
            joinDeadlineMs = nowMs + sessions.rebalanceTimeoutMs();
        } else {
            completeJoin(joinedSessions, output);
        }
    }

    /// When the next generation begins, if nothing happens until then.
    private long joinCompletesAtMs() {
        return pendingIds.isEmpty() && sessions.allMatch(ClassicMemberSession::hasJoined)
                ? Math.min(initialDelayEndMs, joinDeadlineMs)
                : joinDeadlineMs;
    }

    private void completeJoin(
            List<ClassicMemberSession> joinedSessions, ClassicGroupOutput output) {
        int number = generation.number() + 1;
        var leader =
                joinedSessions.stream()
                        .filter(this::isLeader)
                        .findFirst()
                        .orElse(joinedSessions.getFirst());
        generation =
                new Generation(
                        number,
                        protocolType,
                        sessions.selectProtocol(),
                        leader.member().memberId(),
                        sessions.size());
        state = ClassicGroupState.COMPLETING_REBALANCE;
        for (var session : joinedSessions) {
            session.expectSync();
            respond(session, session.takeJoinCallId(), joinResponse(session), output);
        }
        int timeoutMs = sessions.rebalanceTimeoutMs();
        output.afterCommit(
                nowMs -> {
                    if (generation.number() == number
                            && state != ClassicGroupState.PREPARING_REBALANCE) {
                        syncDeadlineMs = nowMs + timeoutMs;
                    }
                });
    }

    /// The last one has gone.
    private void transitionToEmpty(ClassicGroupOutput output) {
        state = ClassicGroupState.EMPTY;
        if (!generation.equals(Generation.NONE)) {
            generation = new Generation(generation.number() + 1, protocolType, "", "", 0);
            persist(output);
        }
    }

    /// The present generation, as a member has to know it.
    ClassicResponse.Joined joinResponse(ClassicMemberSession session) {
        return new ClassicResponse.Joined(
                generation,
                session.member().memberId(),
                generation.leaderId(),
                false,
                isLeader(session) ? sessions.members() : List.of());
    }

    /// The leader has shared the work out.
    void assign(Map<String, OpaqueBytes> assignments, long nowMs, ClassicGroupOutput output) {
        var members = sessions.all();
        for (var session : members) {
            var assignment =
                    assignments.getOrDefault(session.member().memberId(), OpaqueBytes.EMPTY);
            sessions.update(
                    session, session.member().withAssignment(generation.number(), assignment));
        }
        boolean isTooLarge =
                !sessions.allMatch(
                        session ->
                                session.member()
                                        .withSelectedProtocol(generation.protocol())
                                        .fitsInRecord());
        if (isTooLarge) {
            members.forEach(
                    session -> rejectPendingRequests(session, ClassicGroupError.TOO_LARGE, output));
            prepareRebalance(nowMs, output);
            return;
        }
        state = ClassicGroupState.STABLE;
        persist(output);
        for (var session : members) {
            if (session.isAwaitingSync()) {
                respond(session, session.takeSyncCallId(), syncResponse(session), output);
            }
        }
    }

    /// What a member has to do.
    ClassicResponse syncResponse(ClassicMemberSession session) {
        return new ClassicResponse.Synced(generation, session.member().assignment());
    }

    private void persist(ClassicGroupOutput output) {
        for (var memberId : List.copyOf(persistedIds)) {
            if (sessions.find(memberId) == null) {
                persistedIds.remove(memberId);
                output.remove(memberId);
            }
        }
        sessions.all().forEach(session -> persist(session, output));
        output.save(generation);
    }

    private void persist(ClassicMemberSession session, ClassicGroupOutput output) {
        persistedIds.add(session.member().memberId());
        output.save(session.member().withSelectedProtocol(generation.protocol()));
    }

    /// Another process has a member's place and its part of the work.
    void replace(ClassicMemberSession session, ClassicMember next, ClassicGroupOutput output) {
        var before = session.member();
        rejectPendingRequests(session, ClassicGroupError.FENCED_INSTANCE_ID, output);
        boolean isLeader = isLeader(session);
        sessions.update(session, next.withAssignment(before.generation(), before.assignment()));
        if (isLeader) {
            generation = generation.withLeader(next.memberId());
        }
        if (state == ClassicGroupState.STABLE) {
            persistedIds.remove(before.memberId());
            output.remove(before.memberId());
            persist(session, output);
            output.save(generation);
        }
    }

    /// A member as others see it.
    ClassicGroupSnapshot.Member memberSnapshot(ClassicMemberSession session) {
        boolean isMissing = state == ClassicGroupState.PREPARING_REBALANCE && !session.hasJoined();
        long deadlineMs =
                isMissing
                        ? joinDeadlineMs
                        : session.isSyncPending() ? syncDeadlineMs : ClassicMemberSession.NEVER;
        return new ClassicGroupSnapshot.Member(
                session.member(), isMissing || session.isSyncPending(), deadlineMs);
    }

    /// Time has passed.
    void expire(long nowMs, ClassicGroupOutput output) {
        pendingIds.expire(nowMs);
        boolean isSyncExpired = nowMs >= syncDeadlineMs;
        if (isSyncExpired) {
            syncDeadlineMs = ClassicMemberSession.NEVER;
        }
        boolean hasRemovedMembers = false;
        for (var session : sessions.all()) {
            if (nowMs >= session.sessionDeadlineMs()
                    || (isSyncExpired && session.isSyncPending())) {
                remove(session, output);
                hasRemovedMembers = true;
            }
        }
        if (hasRemovedMembers) {
            prepareRebalance(nowMs, output);
        } else {
            maybeCompleteJoin(nowMs, output);
        }
    }

    /// When [#expire] next finds something to do, monotonic; [Long#MAX_VALUE] if never.
    long deadlineMs() {
        long deadlineMs = Math.min(pendingIds.deadlineMs(), sessions.deadlineMs());
        if (state == ClassicGroupState.PREPARING_REBALANCE) {
            deadlineMs = Math.min(deadlineMs, joinCompletesAtMs());
        }
        return Math.min(deadlineMs, syncDeadlineMs);
    }
}
