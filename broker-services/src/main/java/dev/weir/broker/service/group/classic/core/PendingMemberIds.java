// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.Map;
import java.util.TreeMap;

/// Tracks the member ids that were issued to new members of a classic group but not yet used to
/// rejoin (KIP-394). A rebalance waits for these members until a short timeout expires.
final class PendingMemberIds {

    private static final class PendingId {
        final long callId;
        long deadlineMs = ClassicMemberSession.NEVER;

        PendingId(long callId) {
            this.callId = callId;
        }
    }

    private final int timeoutMs;
    private final Map<String, PendingId> ids = new TreeMap<>();

    /// @param timeoutMs how long an id stays pending after the response with it is sent
    PendingMemberIds(int timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    void issue(String memberId, long callId, ClassicGroupOutput output) {
        var pending = new PendingId(callId);
        ids.put(memberId, pending);
        output.respond(callId, new ClassicResponse.MemberIdRequired(memberId));
        output.afterCommit(nowMs -> pending.deadlineMs = nowMs + timeoutMs);
    }

    /// Removes an id and returns whether it was pending.
    boolean remove(String memberId) {
        return ids.remove(memberId) != null;
    }

    /// Drops the id issued to request `callId`, whose response can no longer be delivered.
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
