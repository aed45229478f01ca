// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.model;

import dev.weir.broker.foundation.net.ClientConnection;

/// A filter on connections. An empty user, address or client id matches everything.
///
/// @param nodeId the node whose connections are listed, or 0 for all nodes
/// @param limit the maximum number of connections to return
public record ConnectionQuery(String user, String address, String clientId, int nodeId, int limit) {

    /// Returns whether the user, address and client id of `connection` match.
    public boolean matches(ClientConnection connection) {
        return (user.isEmpty() || user.equals(connection.user()))
                && (address.isEmpty() || address.equals(connection.address()))
                && (clientId.isEmpty() || clientId.equals(connection.clientId()));
    }
}
