// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import java.util.Optional;
import java.util.UUID;

/// Describes the client behind a consumer group member and how it stays connected to the
/// coordinator.
///
/// @param id the client id, for display only
/// @param host the client's host, for display only; empty if unknown
/// @param usesHeartbeats whether it sends heartbeats instead of holding a stream open
/// @param proxyIncarnation the incarnation id of the node that acts as the member on behalf of a
///   client; empty if the client is the member itself
/// @param isSuspended whether it is a static heartbeat member that has left and may come back
public record MemberClientInfo(
        String id,
        String host,
        boolean usesHeartbeats,
        Optional<UUID> proxyIncarnation,
        boolean isSuspended) {

    /// Describes a client that is the member itself, without a proxy.
    public MemberClientInfo(String id, String host, boolean usesHeartbeats) {
        this(id, host, usesHeartbeats, Optional.empty(), false);
    }

    /// Describes a member that holds a stream open.
    ///
    /// @param proxyIncarnation see [#proxyIncarnation()]
    public static MemberClientInfo withStream(String id, Optional<UUID> proxyIncarnation) {
        return new MemberClientInfo(id, "", false, proxyIncarnation, false);
    }
}
