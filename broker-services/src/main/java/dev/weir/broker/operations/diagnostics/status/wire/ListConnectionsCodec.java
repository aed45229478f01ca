// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.ListConnectionsResponse;
import dev.weir.broker.foundation.net.ClientConnection;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.model.ConnectionListing;
import dev.weir.broker.operations.diagnostics.status.model.ConnectionQuery;

import java.util.concurrent.CompletableFuture;

/// Converts lists of client connections to and from the `ListConnections` RPC.
public final class ListConnectionsCodec {

    private ListConnectionsCodec() {}

    /// Asks another node for its own connections; see [PeerClient#call].
    public static CompletableFuture<ConnectionListing> call(
            PeerClient peers, int nodeId, RequestContext caller, ConnectionQuery query) {
        var request =
                ListConnectionsRequest.newBuilder()
                        .setUser(query.user())
                        .setAddress(query.address())
                        .setClientId(query.clientId())
                        .setMax(query.limit());
        var method = ClusterStatusServiceGrpc.getListConnectionsMethod();
        return peers.call(nodeId, caller, method, request.build(), ListConnectionsCodec::result);
    }

    public static ListConnectionsResponse response(ConnectionListing result) {
        var response =
                ListConnectionsResponse.newBuilder()
                        .setMatches(result.matches())
                        .addAllUnresponsiveNodes(result.unresponsiveNodes());
        for (var connection : result.connections()) {
            response.addConnectionsBuilder()
                    .setNodeId(connection.nodeId())
                    .setUser(connection.user())
                    .setSuperUser(connection.isSuperUser())
                    .setAddress(connection.address())
                    .setPort(connection.port())
                    .setProtocol(connection.protocol())
                    .setClientId(connection.clientId())
                    .setAgeMs(connection.ageMs());
        }
        return response.build();
    }

    private static ConnectionListing result(ListConnectionsResponse response) {
        return new ConnectionListing(
                response.getConnectionsList().stream().map(ListConnectionsCodec::read).toList(),
                response.getMatches(),
                response.getUnresponsiveNodesList());
    }

    private static ClientConnection read(dev.weir.api.v1.ClientConnection message) {
        return new ClientConnection(
                message.getNodeId(),
                message.getUser(),
                message.getSuperUser(),
                message.getAddress(),
                message.getPort(),
                message.getProtocol(),
                message.getClientId(),
                message.getAgeMs());
    }
}
