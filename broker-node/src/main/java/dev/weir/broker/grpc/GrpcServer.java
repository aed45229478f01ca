// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.ProtocolDetector;
import dev.weir.client.net.LargeHttp2Frames;

import io.grpc.BindableService;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelOption;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A listener, for clients or for other nodes: HTTP/2 by grpc-netty, every limit set, calls run on
/// the event loops.
///
/// **Threading:** [#start] and [#close] by the owner.
public final class GrpcServer implements AutoCloseable {

    /// HTTP/2 streams reset by either side that a client's connection may have in a window
    /// (CVE-2023-44487, CVE-2025-8671). One between nodes carries the calls of many clients: what
    /// they give up must not end those of the others. A client resets every call that is refused
    /// while it is still sending, so the limit is several times the default number of concurrent
    /// calls.
    private static final int MAX_RESETS = 1_000;

    private static final int RESET_WINDOW_S = 30;
    private static final int MAX_HEADER_BYTES = 8 * 1024;

    /// What a peer may have on its way, in bytes: five batches of 256 KiB, as a producer sends to
    /// one partition, fit in. With 1 MiB it would stop and wait for each grant. A connection that
    /// is not read keeps as much in memory.
    private static final int FLOW_WINDOW_BYTES = 2 * 1024 * 1024;

    /// Silence after which a peer is asked whether it lives: gRPC takes no shorter time.
    public static final long KEEP_ALIVE_TIME_MS = 10_000;

    /// What gRPC logs, with a stack trace, whenever a peer sends nonsense: not above DEBUG a
    /// request.
    private static final List<Logger> NOISY_LOGGERS =
            List.of(
                    Logger.getLogger("io.grpc.netty.NettyServerStream"),
                    Logger.getLogger("io.grpc.netty.NettyServerHandler"));

    static {
        NOISY_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
    }

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(GrpcServer.class);

    private final Server server;
    private final HealthStatusManager health;

    /// Who connects.
    public enum PeerType {
        /// Anybody: silent connections end, old ones too.
        CLIENTS,
        /// Other nodes of the cluster: connections stay, and dead ones are noticed fast.
        NODES
    }

    /// Where to listen, and how much to let in.
    ///
    /// @param address port 0 for any free one
    /// @param maxMessageBytes largest message, before and after its decompression
    /// @param maxCalls unfinished calls of one connection
    /// @param maxConnections connections, over all peers
    /// @param keepAliveTimeoutMs how long a peer that was silent for [#KEEP_ALIVE_TIME_MS] may take
    ///   to answer a ping before its connection is closed
    /// @param peerType who connects
    /// @param clusterId what the node belongs to: calls of clients that are for another cluster are
    ///   refused
    public record ListenerConfig(
            InetSocketAddress address,
            int maxMessageBytes,
            int maxCalls,
            int maxConnections,
            long keepAliveTimeoutMs,
            PeerType peerType,
            UUID clusterId) {}

    private GrpcServer(Server server, HealthStatusManager health) {
        this.server = server;
        this.health = health;
    }

    /// Listens, for gRPC alone.
    ///
    /// @throws IOException if the address cannot be bound
    public static GrpcServer start(
            ListenerConfig listener,
            EventLoops loops,
            List<ServerServiceDefinition> services,
            NodeReadiness state,
            NodeMetrics metrics)
            throws IOException {
        return start(listener, loops, services, state, metrics, null);
    }

    /// Listens; the health service says NOT_SERVING until [#setServing].
    ///
    /// @param loops serve the connections; closed by their owner, after the server
    /// @param services ours; health and reflection are added
    /// @param otherProtocol spoken at the same port; `null`: none
    /// @throws IOException if the address cannot be bound
    public static GrpcServer start(
            ListenerConfig listener,
            EventLoops loops,
            List<ServerServiceDefinition> services,
            NodeReadiness state,
            NodeMetrics metrics,
            ProtocolDetector.@Nullable AlternateProtocol otherProtocol)
            throws IOException {
        var health = new HealthStatusManager();
        health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
        var http2 = LargeHttp2Frames.wrap(InsecureServerCredentials.create());
        var builder =
                NettyServerBuilder.forAddress(
                                listener.address(),
                                otherProtocol == null
                                        ? http2
                                        : ProtocolDetector.shared(http2, otherProtocol))
                        .withChildOption(ChannelOption.ALLOCATOR, loops.buffers())
                        .withChildOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                LargeHttp2Frames.receiveAllocator())
                        .withChildOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                LargeHttp2Frames.writeWaterMark())
                        .channelType(loops.serverChannelType())
                        .bossEventLoopGroup(loops.acceptor())
                        .workerEventLoopGroup(loops.workers())
                        .directExecutor()
                        .intercept(
                                new CallerInterceptor(state, listener.peerType() == PeerType.NODES))
                        .addTransportFilter(connectionLimiter(listener, metrics))
                        .addService(health.getHealthService())
                        .addService(ProtoReflectionServiceV1.newInstance())
                        .addService(legacyReflection());
        if (listener.peerType() == PeerType.CLIENTS) {
            builder.intercept(
                    new ClusterIdInterceptor(listener.clusterId())); // runs before the one above
        }
        services.forEach(builder::addService);
        applyLimits(builder, listener);
        return new GrpcServer(builder.build().start(), health);
    }

    private static ConnectionLimiter connectionLimiter(
            ListenerConfig listener, NodeMetrics metrics) {
        return switch (listener.peerType()) {
            case CLIENTS ->
                    new ConnectionLimiter(
                            listener.maxConnections(),
                            metrics::connections,
                            metrics::connectionRejected);
            case NODES ->
                    new ConnectionLimiter(
                            listener.maxConnections(), metrics::nodeConnections, () -> {});
        };
    }

    private static void applyLimits(NettyServerBuilder builder, ListenerConfig listener) {
        builder.maxConcurrentCallsPerConnection(listener.maxCalls())
                .maxInboundMessageSize(listener.maxMessageBytes())
                .maxInboundMetadataSize(MAX_HEADER_BYTES)
                .flowControlWindow(FLOW_WINDOW_BYTES)
                .handshakeTimeout(10, TimeUnit.SECONDS)
                .keepAliveTime(KEEP_ALIVE_TIME_MS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(listener.keepAliveTimeoutMs(), TimeUnit.MILLISECONDS);
        if (listener.peerType() == PeerType.CLIENTS) {
            applyClientLimits(builder);
            builder.addStreamTracerFactory(
                    new PartialRequestLimiter(
                            Runtime.getRuntime().maxMemory(), listener.maxMessageBytes()));
        }
    }

    private static void applyClientLimits(NettyServerBuilder builder) {
        builder.maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_S)
                .permitKeepAliveTime(5, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .maxConnectionIdle(5, TimeUnit.MINUTES)
                .maxConnectionAge(24, TimeUnit.HOURS)
                .maxConnectionAgeGrace(5, TimeUnit.MINUTES);
    }

    /// The port that is listened on.
    public int port() {
        return server.getPort();
    }

    /// From now on the health service says SERVING, or not.
    public void setServing(boolean isServing) {
        health.setStatus(
                HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
                isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
    }

    /// Takes no new calls; those under way may finish for so long.
    public void stop(long graceMs) {
        health.enterTerminalState();
        server.shutdown();
        if (!awaitTermination(graceMs)) {
            if (graceMs > 0) {
                LOG.info(
                        "Waited {} ms (shutdown.drain.ms) for client calls to finish; cancelling"
                                + " the remaining ones",
                        graceMs);
            }
            server.shutdownNow();
            awaitTermination(1_000);
        }
    }

    @Override
    public void close() {
        if (!server.isTerminated()) {
            stop(0);
        }
    }

    private boolean awaitTermination(long waitMs) {
        try {
            return server.awaitTermination(waitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// Many tools still ask for v1alpha.
    @SuppressWarnings("deprecation")
    private static BindableService legacyReflection() {
        return io.grpc.protobuf.services.ProtoReflectionService.newInstance();
    }
}
