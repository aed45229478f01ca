// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.config.Listener;
import dev.weir.broker.metrics.ConnectionRefusals;
import dev.weir.broker.metrics.RefusalCause;
import dev.weir.broker.net.ProtocolDetector;
import dev.weir.broker.tls.TlsAcceptor;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;

/// Everything that a listener applies to its connections besides gRPC: TLS, the limit for each
/// address, and the other protocols on its port. Thread-safe.
public final class ListenerSetup implements ProtocolDetector.ConnectionSetup {
    private final @Nullable TlsAcceptor tls;
    private final ConnectionRefusals refusals;
    private final @Nullable AddressLimiter sockets;
    private final List<ProtocolDetector.AlternateProtocol> protocols;

    private ListenerSetup(
            @Nullable TlsAcceptor tls,
            ConnectionRefusals refusals,
            @Nullable AddressLimiter sockets,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        this.tls = tls;
        this.refusals = refusals;
        this.sockets = sockets;
        this.protocols = List.copyOf(protocols);
    }

    /// Returns the setup of a listener without TLS.
    ///
    /// @param maxPerAddress the connection limit for each IP address, or null
    /// @param protocols the protocols besides gRPC
    public static ListenerSetup plaintext(
            ConnectionRefusals refusals,
            @Nullable Integer maxPerAddress,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        refusals.register(RefusalCause.TLS_NOT_ENABLED);
        var all = new ArrayList<>(protocols);
        all.add(new UnexpectedTls(refusals));
        return new ListenerSetup(
                null,
                refusals,
                maxPerAddress == null ? null : new AddressLimiter(Integer.MAX_VALUE, maxPerAddress),
                all);
    }

    /// Returns the setup of a listener with TLS. The listener closes `tls` when it stops.
    ///
    /// @param maxConnections the listener's connection limit
    /// @param maxPerAddress the connection limit for each IP address, or null
    /// @param protocols the protocols besides gRPC
    public static ListenerSetup tls(
            TlsAcceptor tls,
            int maxConnections,
            @Nullable Integer maxPerAddress,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        // The protocols enforce maxConnections with their own errors, once they are detected. This
        // limit only bounds the sockets that never get that far, so it leaves room for handshakes
        // that replace others.
        var sockets =
                new AddressLimiter(
                        maxConnections + 2 * tls.maxHandshakes(),
                        maxPerAddress == null ? Integer.MAX_VALUE : maxPerAddress);
        return new ListenerSetup(tls, tls.refusals(), sockets, protocols);
    }

    @Override
    public void onAccepted(Channel connection) {
        if (!(connection.remoteAddress() instanceof InetSocketAddress peer)) {
            refuse(connection);
            return;
        }
        if (sockets != null) {
            var limit = sockets.add(peer.getAddress());
            if (limit.isPresent()) {
                refusals.record(limit.get(), peer);
                refuse(connection);
                return;
            }
            connection.closeFuture().addListener(_ -> sockets.remove(peer.getAddress()));
        }
        if (tls != null) {
            tls.accept(connection);
        }
    }

    private static void refuse(Channel connection) {
        // Bypasses the pipeline, so that nothing can be read from the connection.
        connection.unsafe().close(connection.voidPromise());
    }

    @Override
    public Attributes onHttp2(ChannelHandlerContext detector, GrpcHttp2ConnectionHandler http2) {
        if (tls == null) {
            return Attributes.EMPTY;
        }
        if (limitsHttp2Abuse()) {
            var guard = new Http2AbuseGuard(detector.channel(), http2, refusals);
            detector.pipeline().addAfter(detector.name(), null, guard);
        }
        var session = TlsAcceptor.sessionOf(detector.channel());
        return session == null
                ? Attributes.EMPTY
                : Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session).build();
    }

    /// Returns whether connections get an [Http2AbuseGuard]. Those of nodes do not, because they
    /// carry the calls of many clients.
    boolean limitsHttp2Abuse() {
        return tls != null && tls.listener() == Listener.CLIENT;
    }

    List<ProtocolDetector.AlternateProtocol> protocols() {
        return protocols;
    }

    /// Returns the longest time that a connection may need before its first byte of HTTP/2.
    long handshakeTimeoutMs() {
        return tls == null ? 0 : tls.handshakeTimeoutMs();
    }

    void close() {
        if (tls != null) {
            tls.close();
        }
    }
}
