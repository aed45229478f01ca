// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import java.util.Optional;
import java.util.UUID;

/// The program that is a member.
///
/// @param id its own name, for people
/// @param host where it calls from, for people; empty if that is not known
/// @param usesHeartbeats whether it has no stream: it is a member as long as it is heard of
/// @param proxyIncarnation the process of the node that is this member for somebody else; empty for
///   a program that is a member itself
/// @param isSuspended whether it is a static heartbeat member that has left and may come back
public record MemberClientInfo(
        String id,
        String host,
        boolean usesHeartbeats,
        Optional<UUID> proxyIncarnation,
        boolean isSuspended) {

    /// A program that is a member itself.
    public MemberClientInfo(String id, String host, boolean usesHeartbeats) {
        this(id, host, usesHeartbeats, Optional.empty(), false);
    }

    /// A member with a stream.
    ///
    /// @param proxyIncarnation as in [#proxyIncarnation()]
    public static MemberClientInfo withStream(String id, Optional<UUID> proxyIncarnation) {
        return new MemberClientInfo(id, "", false, proxyIncarnation, false);
    }
}
