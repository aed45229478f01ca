// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Tracks the pending JoinGroup and SyncGroup requests and the session deadline of one classic
/// group member. This state is kept only in memory and is lost when the coordinator changes.
final class ClassicMemberSession {

    static final long NEVER = Long.MAX_VALUE;
    private static final long NONE = -1;

    private ClassicMember member;
    private RetainedPartitions retained = RetainedPartitions.NONE;
    private long joinCallId = NONE;
    private long syncCallId = NONE;

    /// The id of the member's last JoinGroup request, until a later request shows that the member
    /// received the response.
    private long unconfirmedJoinCallId = NONE;

    /// The permission that came with the member's last join; null if that was at an earlier
    /// coordinator.
    private @Nullable Predicate<String> mayDescribe;

    /// Whether this is a static member that did not join the current generation in time.
    private boolean isAbsent;

    /// The result of [#isPlainConsumer]; null until it is needed.
    private @Nullable Boolean isPlainConsumer;

    /// The [ClassicMemberSessions#revision] of the member's last change.
    private long revision;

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
        isPlainConsumer = null;
    }

    long revision() {
        return revision;
    }

    void setRevision(long next) {
        revision = next;
    }

    /// Records the permission that came with a join.
    ///
    /// @return whether the permission has changed or the member was absent
    boolean setMayDescribe(Predicate<String> next) {
        boolean isChanged = isAbsent || !next.equals(mayDescribe);
        mayDescribe = next;
        isAbsent = false;
        return isChanged;
    }

    /// Returns whether the member's subscription can be parsed and its assignment has no user data.
    boolean isPlainConsumer() {
        if (isPlainConsumer == null) {
            isPlainConsumer =
                    member.topics().isPresent()
                            && (member.assignment().length() == 0
                                    || ConsumerProtocolParser.hasOnlyPartitions(
                                            member.assignment()));
        }
        return isPlainConsumer;
    }

    void markAbsent() {
        isAbsent = true;
    }

    /// Parses the member's subscription and assignment. An absent member has lost the partitions
    /// that it once reported, and no rebalance can verify it.
    ClassicConsumer toConsumer() {
        var assigned =
                ConsumerProtocolParser.partitions(member.assignment()).orElseGet(TreeMap::new);
        assigned.values().removeIf(Set::isEmpty);
        Predicate<String> isAllowed =
                mayDescribe == null ? assigned.keySet()::contains : mayDescribe;
        return new ClassicConsumer(
                member,
                isAllowed,
                assigned,
                isAbsent
                        ? new TreeMap<>()
                        : ConsumerProtocolParser.ownedPartitions(
                                member.protocols().getFirst().metadata()),
                mayDescribe != null || isAbsent);
    }

    RetainedPartitions retained() {
        return retained;
    }

    /// Notes which partitions the member keeps. Must be called before its assignment is replaced.
    void retainPartitions(String protocol, OpaqueBytes nextAssignment) {
        retained = retained.afterAssignment(member, protocol, nextAssignment);
    }

    /// Records a JoinGroup request that waits for the next generation.
    void awaitJoin(long callId) {
        joinCallId = callId;
        unconfirmedJoinCallId = callId;
        isSyncPending = false;
    }

    boolean hasJoined() {
        return joinCallId != NONE;
    }

    /// Returns and clears the id of the waiting JoinGroup request, which the caller must respond
    /// to.
    long takeJoinCallId() {
        long callId = joinCallId;
        joinCallId = NONE;
        return callId;
    }

    /// Records that the member is being sent its generation and must follow up with SyncGroup.
    void expectSync() {
        isSyncPending = true;
    }

    /// Records that the member has requested and been sent its assignment.
    void markSynced() {
        isSyncPending = false;
    }

    /// Records a SyncGroup request that waits for the leader's assignment.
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

    /// Records that the member has sent a request after its JoinGroup.
    void confirmJoin() {
        unconfirmedJoinCallId = NONE;
    }

    boolean hasUnconfirmedJoin(long callId) {
        return unconfirmedJoinCallId == callId;
    }

    /// Returns whether the member has yet to send SyncGroup for the generation that it joined.
    boolean isSyncPending() {
        return isSyncPending;
    }

    boolean isWaiting() {
        return joinCallId != NONE || syncCallId != NONE;
    }

    /// Suspends the session timeout until a pending response has been sent.
    void suspendSessionTimeout() {
        sessionDeadlineMs = NEVER;
    }

    void resetSessionTimeout(long nowMs) {
        sessionDeadlineMs = nowMs + member.sessionTimeoutMs();
    }

    /// Returns the monotonic time at which the session expires, or [#NEVER] while a response is
    /// pending.
    long sessionDeadlineMs() {
        return isWaiting() ? NEVER : sessionDeadlineMs;
    }
}
