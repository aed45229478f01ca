// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Holds the sessions of a consumer group's members and maps each open stream to its member.
///
/// **Invariant:** a member has at most one stream, and a stream at most one member.
final class MemberSessions {

    private final Map<String, MemberSession> byMember = new TreeMap<>();
    private final Map<Long, String> memberByStream = new TreeMap<>();

    /// Returns a member's session, creating a disconnected one without a deadline if there is none.
    MemberSession of(String memberId) {
        return byMember.computeIfAbsent(memberId, _ -> new MemberSession());
    }

    /// Returns the id of the member that a stream belongs to.
    Optional<String> memberOf(long stream) {
        return Optional.ofNullable(memberByStream.get(stream));
    }

    /// Attaches a stream to the member, replacing its previous stream.
    void connect(String memberId, long stream) {
        var session = of(memberId);
        if (session.isConnected()) {
            memberByStream.remove(session.stream());
        }
        session.onConnected(stream);
        memberByStream.put(stream, memberId);
    }

    /// Switches the member to heartbeats, detaching its stream if it has one.
    void useHeartbeats(String memberId) {
        var session = of(memberId);
        if (session.isConnected()) {
            memberByStream.remove(session.stream());
        }
        session.useHeartbeats();
    }

    /// Detaches a closed stream. Its member may reconnect until `deadlineMs`.
    void disconnect(long stream, long deadlineMs) {
        var memberId = memberByStream.remove(stream);
        if (memberId != null) {
            of(memberId).onDisconnected(deadlineMs);
        }
    }

    void remove(String memberId) {
        @Nullable MemberSession session = byMember.remove(memberId);
        if (session != null && session.isConnected()) {
            memberByStream.remove(session.stream());
        }
    }

    /// Returns the monotonic time at which the next session or revocation timeout expires.
    long deadlineMs() {
        return byMember.values().stream()
                .mapToLong(MemberSession::deadlineMs)
                .min()
                .orElse(MemberSession.NEVER);
    }
}
