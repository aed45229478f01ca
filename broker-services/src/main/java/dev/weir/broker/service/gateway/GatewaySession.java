// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.RequestContext;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/// Relays the requests of one client connection to leaders and coordinators on other nodes. Each
/// session has its own connections to those nodes, and sends the client's identity when it opens a
/// connection.
///
/// Not thread-safe: confined to the event loop of the client's connection.
public final class GatewaySession implements AutoCloseable {

    /// An encoded request, and the way to receive its response.
    ///
    /// @param request the frame, with its length prefix; the session releases it
    /// @param reserve reserves memory for the response, given its length in bytes; if it returns
    ///   false, the request fails
    /// @param leases supplies the lease for a response with records; otherwise `null`. Such
    ///   requests use a separate connection, because they wait for records
    /// @param decoder converts the response, without its length prefix. With `leases`, its second
    ///   argument must be run once, when the bytes are no longer used
    public record Exchange<T>(
            List<ByteBuf> request,
            IntPredicate reserve,
            @Nullable Supplier<FetchMemoryLimiter.Lease> leases,
            BiFunction<ByteBuffer, Runnable, T> decoder) {

        CompletableFuture<T> reject(int nodeId, String reason) {
            request.forEach(ByteBuf::release);
            return CompletableFuture.failedFuture(
                    new PeerUnavailableException(nodeId, reason, false));
        }
    }

    private record ConnectionKey(int nodeId, boolean isForRecords) {}

    private final LeaderRouter router;
    private final RequestContext caller;
    private final EventLoop loop;
    private final IntFunction<@Nullable PeerConnection> connector;
    private final Map<ConnectionKey, PeerConnection> connections = new HashMap<>();

    /// @param connector opens a connection to a node; returns `null` if it is not registered
    GatewaySession(
            LeaderRouter router,
            RequestContext caller,
            EventLoop loop,
            IntFunction<@Nullable PeerConnection> connector) {
        this.router = router;
        this.caller = caller;
        this.loop = loop;
        this.connector = connector;
    }

    /// Executes a request at a partition's leader. See [LeaderRouter#call].
    ///
    /// @param send sends the request to a node, which may be this one. It is called on the event
    ///   loop, and its result must complete there
    public <T> CompletableFuture<T> call(
            RouteTarget target, Retry retry, IntFunction<CompletableFuture<T>> send) {
        var request =
                LeaderRequest.of(
                        () -> send.apply(router.nodeId()), (nodeId, _) -> send.apply(nodeId));
        return router.call(caller, target, retry, request, this::execute);
    }

    private void execute(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else if (!loop.isShuttingDown()) {
            loop.execute(task);
        }
    }

    /// Sends a request to another node, after the earlier ones.
    ///
    /// @return fails with a [PeerUnavailableException] if the node does not respond. The connection
    ///   is closed if all requests on it are cancelled
    public <T> CompletableFuture<T> send(int nodeId, Exchange<T> exchange) {
        var connection =
                connections.compute(
                        new ConnectionKey(nodeId, exchange.leases != null),
                        (_, old) -> old == null || old.isClosed() ? connector.apply(nodeId) : old);
        return connection == null
                ? exchange.reject(nodeId, "it is not registered")
                : connection.send(exchange);
    }

    /// Closes the connections after the requests that have not been cancelled.
    @Override
    public void close() {
        List.copyOf(connections.values()).forEach(PeerConnection::drain);
    }
}
