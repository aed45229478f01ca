// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import org.jspecify.annotations.Nullable;

import java.net.SocketAddress;

/// Chooses the principal of a client that connects without credentials to a listener that allows
/// this. It checks no credentials: that is the task of
/// [dev.weir.broker.foundation.security.authn.AuthenticationService].
///
/// A real node always uses [#NONE]. Tests substitute another implementation to act as several users
/// without TLS.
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
