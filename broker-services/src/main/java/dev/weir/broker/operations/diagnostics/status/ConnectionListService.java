// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.ClientConnection;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.model.ConnectionListing;
import dev.weir.broker.operations.diagnostics.status.model.ConnectionQuery;
import dev.weir.broker.operations.diagnostics.status.wire.ListConnectionsCodec;
import dev.weir.metadata.image.BrokerState;
import dev.weir.time.Clock;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/// Lists the client connections of all nodes. Requires `DESCRIBE` on the cluster. Thread-safe.
///
/// @param local the connections of this node
public record ConnectionListService(
        int nodeId,
        MetadataSource metadata,
        AccessControl access,
        ClientConnectionRegistry local,
        PeerClient peers) {

    private static final Comparator<ClientConnection> OLDEST_FIRST =
            Comparator.comparingLong(ClientConnection::ageMs).reversed();

    /// Asks the nodes for their connections. A forwarded request covers only this node.
    ///
    /// @throws ApiException `ACL_DENIED`, or `UNKNOWN_BROKER` if the query's node is not registered
    public CompletionStage<ConnectionListing> list(ConnectionQuery query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        if (caller.isForwarded()) {
            return CompletableFuture.completedStage(listLocal(query));
        }
        var pending =
                metadata.image().brokers().all().stream()
                        .map(BrokerState::nodeId)
                        .filter(id -> query.nodeId() == 0 || id == query.nodeId())
                        .map(id -> ask(id, query, caller))
                        .toList();
        if (pending.isEmpty()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_BROKER,
                            "node " + query.nodeId() + " is not registered"));
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> merge(pending.stream().map(CompletableFuture::join).toList(), query));
    }

    private CompletableFuture<ConnectionListing> ask(
            int id, ConnectionQuery query, RequestContext caller) {
        if (id == nodeId) {
            return CompletableFuture.completedFuture(listLocal(query));
        }
        var bounded =
                caller.withTimeout(Clock.SYSTEM.monotonicMs(), ClusterStatusCollector.TIMEOUT_MS);
        return ListConnectionsCodec.call(peers, id, bounded, query)
                .exceptionally(_ -> new ConnectionListing(List.of(), 0, List.of(id)));
    }

    private ConnectionListing listLocal(ConnectionQuery query) {
        var matches = local.connections().filter(query::matches).toList();
        return new ConnectionListing(oldest(matches.stream(), query), matches.size(), List.of());
    }

    private static ConnectionListing merge(List<ConnectionListing> parts, ConnectionQuery query) {
        return new ConnectionListing(
                oldest(parts.stream().flatMap(part -> part.connections().stream()), query),
                parts.stream().mapToInt(ConnectionListing::matches).sum(),
                parts.stream().flatMap(part -> part.unresponsiveNodes().stream()).toList());
    }

    private static List<ClientConnection> oldest(
            Stream<ClientConnection> all, ConnectionQuery query) {
        return all.sorted(OLDEST_FIRST).limit(query.limit()).toList();
    }
}
