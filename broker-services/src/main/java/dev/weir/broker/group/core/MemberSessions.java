// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Which streams speak for which members of a group.
///
/// **Invariant:** a member has at most one stream and a stream at most one member.
final class MemberSessions {

    private final Map<String, MemberSession> byMember = new HashMap<>();
    private final Map<Long, String> memberByStream = new HashMap<>();

    /// A member's presence; away for ever, if nothing was heard of it.
    MemberSession of(String memberId) {
        return byMember.computeIfAbsent(memberId, _ -> new MemberSession());
    }

    /// Whom a stream speaks for.
    Optional<String> memberOf(long stream) {
        return Optional.ofNullable(memberByStream.get(stream));
    }

    /// From now on this stream speaks for the member, and none before it.
    void connect(String memberId, long stream) {
        var session = of(memberId);
        if (session.isConnected()) {
            memberByStream.remove(session.stream());
        }
        session.onConnected(stream);
        memberByStream.put(stream, memberId);
    }

    /// From now on the member is here without a stream.
    void useHeartbeats(String memberId) {
        var session = of(memberId);
        if (session.isConnected()) {
            memberByStream.remove(session.stream());
        }
        session.useHeartbeats();
    }

    /// A stream is gone; its member may come back.
    void disconnect(long stream, long deadlineMs) {
        var memberId = memberByStream.remove(stream);
        if (memberId != null) {
            of(memberId).onDisconnected(deadlineMs);
        }
    }

    /// The member is none any more.
    void remove(String memberId) {
        @Nullable MemberSession session = byMember.remove(memberId);
        if (session != null && session.isConnected()) {
            memberByStream.remove(session.stream());
        }
    }

    /// When the next member has been away, or kept partitions, for too long; monotonic.
    long deadlineMs() {
        return byMember.values().stream()
                .mapToLong(MemberSession::deadlineMs)
                .min()
                .orElse(MemberSession.NEVER);
    }
}
