// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.HashMap;
import java.util.Map;

/// Ids that new members were given and have not used yet. The next generation waits for them, but
/// not for long.
final class PendingMemberIds {

    private static final class PendingId {
        final long callId;
        long deadlineMs = ClassicMemberSession.NEVER;

        PendingId(long callId) {
            this.callId = callId;
        }
    }

    private final int timeoutMs;
    private final Map<String, PendingId> ids = new HashMap<>();

    /// @param timeoutMs how long, from when the member is told
    PendingMemberIds(int timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    void issue(String memberId, long callId, ClassicGroupOutput output) {
        var pending = new PendingId(callId);
        ids.put(memberId, pending);
        output.respond(callId, new ClassicResponse.MemberIdRequired(memberId));
        output.afterCommit(nowMs -> pending.deadlineMs = nowMs + timeoutMs);
    }

    /// Whether this was one; it is none any more.
    boolean remove(String memberId) {
        return ids.remove(memberId) != null;
    }

    /// Nobody can have heard of an id any more that was the answer to this question.
    void onConnectionClosed(long callId) {
        ids.values().removeIf(pending -> pending.callId == callId);
    }

    void expire(long nowMs) {
        ids.values().removeIf(pending -> nowMs >= pending.deadlineMs);
    }

    int size() {
        return ids.size();
    }

    boolean isEmpty() {
        return ids.isEmpty();
    }

    long deadlineMs() {
        return ids.values().stream()
                .mapToLong(pending -> pending.deadlineMs)
                .min()
                .orElse(ClassicMemberSession.NEVER);
    }
}
