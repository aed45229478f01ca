// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

/// A snapshot of one connection to a node's client listener. Immutable.
///
/// @param user that of the latest request, or else of the login; empty if unknown
/// @param address the client's IP address
/// @param protocol empty before the first request
/// @param clientId that of the latest request, or its beginning; not sanitized
/// @param ageMs the time since the connection was accepted
public record ClientConnection(
        int nodeId,
        String user,
        boolean isSuperUser,
        String address,
        int port,
        String protocol,
        String clientId,
        long ageMs) {}
