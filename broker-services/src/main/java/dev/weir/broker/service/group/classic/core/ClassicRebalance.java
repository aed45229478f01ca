// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/// Runs the rebalances of one classic group: collects JoinGroup requests, starts the next
/// generation, and persists and distributes the leader's assignment.
final class ClassicRebalance {

    private final ClassicGroupSettings settings;
    private final BooleanSupplier isServerSide;
    private final ClassicMemberSessions sessions = new ClassicMemberSessions();
    private final PendingMemberIds pendingIds;

    /// The ids of the members that have a record in the log.
    private final Set<String> persistedIds = new TreeSet<>();

    private ClassicGroupState state = ClassicGroupState.EMPTY;
    private Generation generation = Generation.NONE;
    private String protocolType = "";

    /// The earliest time at which the join phase can complete. `joinDeadlineMs` is the latest.
    private long initialDelayEndMs;

    private long joinDeadlineMs = ClassicMemberSession.NEVER;

    /// Members that have not sent SyncGroup by this time are removed.
    private long syncDeadlineMs = ClassicMemberSession.NEVER;

    ClassicRebalance(ClassicGroupSettings settings, BooleanSupplier isServerSide) {
        this.isServerSide = isServerSide;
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

    /// Returns the members' protocol type, such as `consumer`.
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

    /// Derives the group's state after a replay and gives every member a full session timeout.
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
            // The next generation was only partly persisted, so no member has received its
            // assignment.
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

    /// Responds to a member. Its session timeout restarts when the response is sent.
    void respond(
            ClassicMemberSession session,
            long callId,
            ClassicResponse response,
            ClassicGroupOutput output) {
        session.suspendSessionTimeout();
        output.respond(callId, response);
        output.afterCommit(session::resetSessionTimeout);
    }

    /// Fails the member's waiting JoinGroup and SyncGroup requests with `error`.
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

    /// Holds a JoinGroup request until the next generation, starting a rebalance if necessary.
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

    /// Extends the initial rebalance delay after a new member joins, since others may be starting
    /// at the same time.
    void extendInitialDelay(long nowMs) {
        if (state == ClassicGroupState.PREPARING_REBALANCE && initialDelayEndMs > nowMs) {
            initialDelayEndMs =
                    Math.min(nowMs + settings.initialRebalanceDelayMs(), joinDeadlineMs);
        }
    }

    /// Starts a rebalance unless one is already in its join phase.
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

    /// Starts the next generation if all members have joined or the rebalance timeout has expired.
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
            // Only static members remain, and they are removed only when their sessions expire.
            joinDeadlineMs = nowMs + sessions.rebalanceTimeoutMs();
        } else {
            completeJoin(joinedSessions, output);
        }
    }

    /// Returns the time at which the join phase completes if no further request arrives.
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
                        isServerSide.getAsBoolean() ? "" : leader.member().memberId(),
                        sessions.size());
        sessions.all().stream()
                .filter(session -> !session.hasJoined())
                .forEach(ClassicMemberSession::markAbsent);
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

    void transitionToEmpty(ClassicGroupOutput output) {
        state = ClassicGroupState.EMPTY;
        if (!generation.equals(Generation.NONE)) {
            generation = new Generation(generation.number() + 1, protocolType, "", "", 0);
            persist(output);
        }
    }

    /// Returns a member's JoinGroup response for the current generation.
    ClassicResponse.Joined joinResponse(ClassicMemberSession session) {
        return new ClassicResponse.Joined(
                generation,
                session.member().memberId(),
                generation.leaderId(),
                false,
                isLeader(session) ? sessions.members() : List.of());
    }

    /// Takes the computation of the current generation's assignment away from its leader.
    void removeLeader() {
        generation = generation.withLeader("");
    }

    /// Persists the assignments and responds to the waiting SyncGroup requests. Starts another
    /// rebalance if an assignment is too large to store.
    void assign(Map<String, OpaqueBytes> assignments, long nowMs, ClassicGroupOutput output) {
        var members = sessions.all();
        for (var session : members) {
            var assignment =
                    assignments.getOrDefault(session.member().memberId(), OpaqueBytes.EMPTY);
            session.retainPartitions(generation.protocol(), assignment);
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

    /// Replaces a static member with its new process, which inherits the assignment and, if it had
    /// it, the group leadership.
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

    ClassicGroupSnapshot.Member memberSnapshot(ClassicMemberSession session) {
        boolean isMissing = state == ClassicGroupState.PREPARING_REBALANCE && !session.hasJoined();
        long deadlineMs =
                isMissing
                        ? joinDeadlineMs
                        : session.isSyncPending() ? syncDeadlineMs : ClassicMemberSession.NEVER;
        return new ClassicGroupSnapshot.Member(
                session.member(), isMissing || session.isSyncPending(), deadlineMs);
    }

    /// Removes members whose session or sync deadline has passed, and advances the rebalance.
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

    /// Returns the monotonic time at which [#expire] next has work to do, or [Long#MAX_VALUE] if
    /// never.
    long deadlineMs() {
        long deadlineMs = Math.min(pendingIds.deadlineMs(), sessions.deadlineMs());
        if (state == ClassicGroupState.PREPARING_REBALANCE) {
            deadlineMs = Math.min(deadlineMs, joinCompletesAtMs());
        }
        return Math.min(deadlineMs, syncDeadlineMs);
    }
}
