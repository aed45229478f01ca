// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

/// A snapshot of one connection to a node's client listener. Immutable.
///
/// @param user the user of the latest request, or else the user who logged in; empty if unknown
/// @param address the client's IP address
/// @param protocol the client's protocol; empty before the first request
/// @param clientId the client id of the latest request, possibly truncated; not sanitized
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
