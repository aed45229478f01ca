// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.security;

import org.jspecify.annotations.Nullable;

import java.net.SocketAddress;

/// Determines the principal of a client's connection, for every protocol. Only the node that the
/// client connects to consults it; other nodes receive the principal in the [RequestContext].
///
/// Implementations must be thread-safe and must not block, because they are called on network
/// threads.
@FunctionalInterface
public interface Authenticator {

    /// Treats every client as [Principal#ANONYMOUS].
    Authenticator NONE = _ -> Principal.ANONYMOUS;

    /// @param remote the client's address, or null if the transport has none
    Principal authenticate(@Nullable SocketAddress remote);
}
