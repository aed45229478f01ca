// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// A member and what it and its coordinator wait for from each other. What is only here does not
/// survive the coordinator.
final class ClassicMemberSession {

    static final long NEVER = Long.MAX_VALUE;
    private static final long NONE = -1;

    private ClassicMember member;
    private long joinCallId = NONE;
    private long syncCallId = NONE;

    /// The question by which it came, until it says anything else.
    private long unconfirmedJoinCallId = NONE;

    private boolean isSyncPending;
    private long sessionDeadlineMs = NEVER;

    ClassicMemberSession(ClassicMember member) {
        this.member = member;
    }

    ClassicMember member() {
        return member;
    }

    void setMember(ClassicMember next) {
        member = next;
    }

    /// It waits for the next generation.
    void awaitJoin(long callId) {
        joinCallId = callId;
        unconfirmedJoinCallId = callId;
        isSyncPending = false;
    }

    boolean hasJoined() {
        return joinCallId != NONE;
    }

    /// It is to be answered now.
    long takeJoinCallId() {
        long callId = joinCallId;
        joinCallId = NONE;
        return callId;
    }

    /// It is told of its generation, and owes the question for its part.
    void expectSync() {
        isSyncPending = true;
    }

    /// It asked for its part, and has it.
    void markSynced() {
        isSyncPending = false;
    }

    /// It waits for its part.
    void awaitSync(long callId) {
        syncCallId = callId;
        isSyncPending = false;
    }

    boolean isAwaitingSync() {
        return syncCallId != NONE;
    }

    long takeSyncCallId() {
        long callId = syncCallId;
        syncCallId = NONE;
        return callId;
    }

    /// It has said something after its join.
    void confirmJoin() {
        unconfirmedJoinCallId = NONE;
    }

    boolean hasUnconfirmedJoin(long callId) {
        return unconfirmedJoinCallId == callId;
    }

    /// Whether it has not asked for its part of the generation that it was told of.
    boolean isSyncPending() {
        return isSyncPending;
    }

    /// A question cannot be answered any more.
    ///
    /// @return whether the member waited for that answer
    boolean onConnectionClosed(long callId) {
        boolean wasWaiting = joinCallId == callId || syncCallId == callId;
        if (joinCallId == callId) {
            joinCallId = NONE;
        }
        if (syncCallId == callId) {
            syncCallId = NONE;
            isSyncPending = true;
        }
        return wasWaiting;
    }

    boolean isWaiting() {
        return joinCallId != NONE || syncCallId != NONE;
    }

    /// It is owed an answer: until it has it, it need not be heard of.
    void suspendSessionTimeout() {
        sessionDeadlineMs = NEVER;
    }

    /// From now on it may be silent for the time of its session.
    void resetSessionTimeout(long nowMs) {
        sessionDeadlineMs = nowMs + member.sessionTimeoutMs();
    }

    /// When it is given up if it stays silent, monotonic; [#NEVER] while it is owed an answer.
    long sessionDeadlineMs() {
        return isWaiting() ? NEVER : sessionDeadlineMs;
    }
}
