// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.ClientConnection;
import dev.weir.broker.net.ClientConnectionRegistry;
import dev.weir.broker.net.PeerClient;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.status.wire.ListConnectionsCodec;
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

    /// A filter on connections. An empty text matches everything.
    ///
    /// @param nodeId 0 for all nodes
    /// @param limit the maximum number of connections to return
    public record Query(String user, String address, String clientId, int nodeId, int limit) {

        boolean matches(ClientConnection connection) {
            return (user.isEmpty() || user.equals(connection.user()))
                    && (address.isEmpty() || address.equals(connection.address()))
                    && (clientId.isEmpty() || clientId.equals(connection.clientId()));
        }
    }

    /// The oldest connections that match a query.
    ///
    /// @param matches their number without the query's limit
    /// @param unresponsiveNodes the nodes whose connections are unknown
    public record Result(
            List<ClientConnection> connections, int matches, List<Integer> unresponsiveNodes) {}

    /// Asks the nodes for their connections. A forwarded request covers only this node.
    ///
    /// @throws ApiException `ACL_DENIED`, or `UNKNOWN_BROKER` if the query's node is not registered
    public CompletionStage<Result> list(Query query, RequestContext caller) {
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

    private CompletableFuture<Result> ask(int id, Query query, RequestContext caller) {
        if (id == nodeId) {
            return CompletableFuture.completedFuture(listLocal(query));
        }
        var bounded =
                caller.withTimeout(Clock.SYSTEM.monotonicMs(), ClusterStatusCollector.TIMEOUT_MS);
        return ListConnectionsCodec.call(peers, id, bounded, query)
                .exceptionally(_ -> new Result(List.of(), 0, List.of(id)));
    }

    private Result listLocal(Query query) {
        var matches = local.connections().filter(query::matches).toList();
        return new Result(oldest(matches.stream(), query), matches.size(), List.of());
    }

    private static Result merge(List<Result> parts, Query query) {
        return new Result(
                oldest(parts.stream().flatMap(part -> part.connections().stream()), query),
                parts.stream().mapToInt(Result::matches).sum(),
                parts.stream().flatMap(part -> part.unresponsiveNodes().stream()).toList());
    }

    private static List<ClientConnection> oldest(Stream<ClientConnection> all, Query query) {
        return all.sorted(OLDEST_FIRST).limit(query.limit()).toList();
    }
}
