// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.client.net.LargeHttp2Frames;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/// A gRPC listener for either clients or other nodes. It configures grpc-netty with explicit limits
/// and can add TLS and other protocols to its port. Calls run directly on the event loops.
///
/// Only the owner calls [#start] and [#close].
public final class GrpcServer implements AutoCloseable {

    private static final int MAX_HEADER_BYTES = 8 * 1024;
    private static final long NODE_HANDSHAKE_TIMEOUT_MS = 10_000;

    /// A listener allows one `Watch` call for each connection, as far as the heap has
    /// [#HEAP_BYTES_PER_HEALTH_STREAM] for each, and at least this many.
    private static final int MIN_HEALTH_STREAMS = 4_096;

    /// About fifteen times what a `Watch` call takes.
    private static final int HEAP_BYTES_PER_HEALTH_STREAM = 32 << 10;

    /// The calls of each version of the reflection service. Each can buffer a flow-control window.
    private static final int MAX_REFLECTION_STREAMS = 32;

    /// The idle time after which a keep-alive ping is sent. This is gRPC's minimum.
    public static final long KEEP_ALIVE_TIME_MS = 10_000;

    /// These log a stack trace whenever a peer sends malformed data. Nothing should be logged above
    /// DEBUG per request.
    private static final List<Logger> NOISY_LOGGERS =
            List.of(
                    Logger.getLogger("io.grpc.netty.NettyServerStream"),
                    Logger.getLogger("io.grpc.netty.NettyServerHandler"));

    static {
        NOISY_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
    }

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(GrpcServer.class);

    private final Server server;
    private final NodeHealthService health;
    private final ListenerSetup setup;

    /// The kind of peer that a listener serves.
    public enum PeerType {
        /// Untrusted clients. Connections have a maximum idle time and a maximum age.
        CLIENTS,
        /// Other nodes of the cluster. Connections are kept while they respond to pings.
        NODES
    }

    /// The address and limits of a listener.
    ///
    /// @param address port 0 selects any free port
    /// @param maxMessageBytes the maximum message size, both before and after decompression
    /// @param maxCalls the maximum number of concurrent calls per connection
    /// @param maxConnections the maximum number of connections from all peers
    /// @param keepAliveTimeoutMs the time to wait for a ping response before closing the
    ///   connection; see [#KEEP_ALIVE_TIME_MS]
    /// @param clusterId this node's cluster; client calls for another cluster are rejected
    public record ListenerConfig(
            InetSocketAddress address,
            int maxMessageBytes,
            int maxCalls,
            int maxConnections,
            long keepAliveTimeoutMs,
            PeerType peerType,
            AuthenticationService authentication,
            UUID clusterId) {

        /// Creates the limiter of this listener's connections.
        public ConnectionAdmission newAdmission(ConnectionRefusals refusals, NodeMetrics metrics) {
            return switch (peerType) {
                case CLIENTS ->
                        ConnectionAdmission.ofClients(
                                maxConnections, authentication, refusals, metrics);
                case NODES -> ConnectionAdmission.ofNodes(maxConnections, refusals, metrics);
            };
        }
    }

    private GrpcServer(Server server, NodeHealthService health, ListenerSetup setup) {
        this.setup = setup;
        this.server = server;
        this.health = health;
    }

    /// Starts a listener that serves only gRPC, without TLS.
    ///
    /// @throws IOException if the address cannot be bound
    public static GrpcServer start(
            ListenerConfig listener,
            EventLoops loops,
            List<ServerServiceDefinition> services,
            NodeReadiness state,
            NodeMetrics metrics)
            throws IOException {
        var name = listener.peerType() == PeerType.CLIENTS ? Listener.CLIENT : Listener.INTERNAL;
        var refusals = new ConnectionRefusals(metrics, name.label());
        var setup =
                ListenerSetup.plaintext(
                        listener.newAdmission(refusals, metrics), refusals, null, List.of());
        return start(listener, loops, services, state, setup);
    }

    /// Starts a listener. The gRPC health service reports `NOT_SERVING` until [#setServing] is
    /// called.
    ///
    /// @param loops serve the connections; the caller closes them after the server
    /// @param services Weir's services; health and reflection are added
    /// @param setup TLS and the other protocols on the port
    /// @throws IOException if the address cannot be bound
    public static GrpcServer start(
            ListenerConfig listener,
            EventLoops loops,
            List<ServerServiceDefinition> services,
            NodeReadiness state,
            ListenerSetup setup)
            throws IOException {
        var health = new NodeHealthService();
        long fittingStreams = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_HEALTH_STREAM;
        int healthStreams =
                Math.max(
                        MIN_HEALTH_STREAMS,
                        (int) Math.min(fittingStreams, listener.maxConnections()));
        var http2 = LargeHttp2Frames.wrap(InsecureServerCredentials.create());
        var builder =
                NettyServerBuilder.forAddress(
                                listener.address(),
                                ProtocolDetector.shared(http2, setup.protocols(), setup))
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
                        .handshakeTimeout(
                                setup.handshakeTimeoutMs() + firstBytesTimeoutMs(listener),
                                TimeUnit.MILLISECONDS)
                        .intercept(new RequestSchedulingInterceptor())
                        .intercept(
                                new CallerInterceptor(
                                        state,
                                        listener.authentication()::anonymousPrincipal,
                                        listener.peerType() == PeerType.NODES))
                        .addStreamTracerFactory(new StandardServiceLimiter.WireSizeTracers())
                        .addService(StandardServiceLimiter.wrap(health, healthStreams));
        for (var reflection : GrpcReflection.services()) {
            builder.addService(StandardServiceLimiter.wrap(reflection, MAX_REFLECTION_STREAMS));
        }
        if (listener.peerType() == PeerType.CLIENTS) {
            setup.limitResets();
            // Runs before CallerInterceptor.
            builder.intercept(
                    new ClusterIdInterceptor(
                            listener.clusterId(),
                            state,
                            !listener.authentication().allowsAnonymous()));
        }
        if (setup.hasTrustedProxies()) {
            // Runs before the filter of AuthenticationInterceptor.
            builder.addTransportFilter(new ProxyProtocolAcceptor.AddressFilter());
        }
        if (listener.authentication().isEnabled()) {
            AuthenticationInterceptor.install(
                    builder, listener.authentication(), state, setup.unauthenticatedMemory());
        }
        if (setup.limitsHttp2Abuse()) {
            builder.addStreamTracerFactory(new SlowMessageTracer.Tracers());
        }
        services.forEach(builder::addService);
        applyLimits(builder, listener);
        return new GrpcServer(builder.build().start(), health, setup);
    }

    /// gRPC's handshake timeout also ends the connections whose protocol is not known yet. A client
    /// that must log in has the shorter deadline of its [ConnectionSlot].
    private static long firstBytesTimeoutMs(ListenerConfig listener) {
        return listener.peerType() == PeerType.CLIENTS
                ? ConnectionSlot.FIRST_BYTES_TIMEOUT_MS
                : NODE_HANDSHAKE_TIMEOUT_MS;
    }

    private static void applyLimits(NettyServerBuilder builder, ListenerConfig listener) {
        builder.maxConcurrentCallsPerConnection(listener.maxCalls())
                .maxInboundMessageSize(listener.maxMessageBytes())
                .maxInboundMetadataSize(
                        MAX_HEADER_BYTES
                                + (listener.authentication().acceptsTokens()
                                        ? AuthenticationService.MAX_TOKEN_BYTES
                                        : 0))
                .flowControlWindow(
                        listener.peerType() == PeerType.CLIENTS
                                ? ReceiveWindow.INITIAL_BYTES
                                : ReceiveWindow.MAX_BYTES)
                .keepAliveTime(KEEP_ALIVE_TIME_MS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(listener.keepAliveTimeoutMs(), TimeUnit.MILLISECONDS);
        if (listener.peerType() == PeerType.CLIENTS) {
            applyClientLimits(builder, listener.maxCalls());
            builder.addStreamTracerFactory(new PartialRequestLimiter(listener.maxMessageBytes()));
        }
    }

    private static void applyClientLimits(NettyServerBuilder builder, int maxCalls) {
        builder.maxRstFramesPerWindow(
                        Http2ResetLimiter.closeLimit(maxCalls), Http2ResetLimiter.WINDOW_S)
                .permitKeepAliveTime(5, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .maxConnectionIdle(5, TimeUnit.MINUTES)
                .maxConnectionAge(24, TimeUnit.HOURS)
                .maxConnectionAgeGrace(5, TimeUnit.MINUTES);
    }

    /// Returns the bound port.
    public int port() {
        return server.getPort();
    }

    /// Sets the status that the gRPC health service reports.
    public void setServing(boolean isServing) {
        health.setServing(isServing);
    }

    /// Makes the gRPC health service answer the node's probes.
    public void serveProbes(NodeProbes probes) {
        health.setProbes(probes);
    }

    /// Stops accepting calls, waits up to `graceMs` for those in progress, and cancels the rest.
    public void stop(long graceMs) {
        health.stopServing();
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
        setup.close();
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

    /// Returns the limiter of this listener's connections.
    public ConnectionAdmission admission() {
        return setup.admission();
    }
}
