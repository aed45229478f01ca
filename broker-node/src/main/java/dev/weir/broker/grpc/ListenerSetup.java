// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.config.AddressRange;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.limits.connection.ConnectionAdmission;
import dev.weir.broker.foundation.limits.connection.ConnectionSlot;
import dev.weir.broker.foundation.limits.connection.ReadSizeLimiter;
import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;
import dev.weir.broker.foundation.security.tls.TlsAcceptor;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Sets up each new connection to a gRPC server's port. It applies TLS and the connection limits,
/// and supplies the other protocols that share the port, such as Kafka's. Thread-safe.
public final class ListenerSetup implements ProtocolDetector.ConnectionSetup {
    /// The attribute of a call that holds the slot of its connection.
    static final Attributes.Key<ConnectionSlot> SLOT = Attributes.Key.create("weir-slot");

    private final ConnectionAdmission admission;
    private final @Nullable TlsAcceptor tls;
    private final ConnectionRefusals refusals;
    private final @Nullable AddressLimiter sockets;
    private final List<ProtocolDetector.AlternateProtocol> protocols;

    /// Null at the internal listener.
    private volatile @Nullable Clients clients;

    /// Null if incomplete frames are not charged.
    private volatile @Nullable MemoryBudget receiveBuffers;

    /// Null if calls that wait for a login are not charged.
    private volatile @Nullable UnauthenticatedMemory unauthenticatedMemory;

    /// Null unless the PROXY protocol is enabled.
    private volatile @Nullable ProxyProtocolAcceptor proxies;

    private volatile boolean limitsResets;

    /// 0 if stalled calls are not reset.
    private volatile long stallTimeoutMs;

    private volatile Http2Extension extension = (_, _) -> {};

    /// Serves requests other than gRPC calls on the listener's HTTP/2 connections.
    @FunctionalInterface
    public interface Http2Extension {

        /// Called on the event loop of a new connection, before its first frame is read.
        ///
        /// @param onLoginStarted see [Http2LoginGate#onLoginStarted]
        void install(Http2ConnectionHandler http2, Supplier<Runnable> onLoginStarted);
    }

    private record Clients(QuotaEnforcer quotas, ClientConnectionRegistry connections) {}

    private ListenerSetup(
            ConnectionAdmission admission,
            @Nullable TlsAcceptor tls,
            ConnectionRefusals refusals,
            @Nullable AddressLimiter sockets,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        this.admission = admission;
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
            ConnectionAdmission admission,
            ConnectionRefusals refusals,
            @Nullable Integer maxPerAddress,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        refusals.register(RefusalCause.TLS_NOT_ENABLED);
        var all = new ArrayList<>(protocols);
        all.add(new UnexpectedTls(refusals));
        return new ListenerSetup(
                admission,
                null,
                refusals,
                maxPerAddress == null ? null : new AddressLimiter(Integer.MAX_VALUE, maxPerAddress),
                all);
    }

    /// Returns the setup of a listener with TLS. The listener closes `tls` when it stops.
    ///
    /// @param maxPerAddress the connection limit for each IP address, or null
    /// @param protocols the protocols besides gRPC
    public static ListenerSetup tls(
            ConnectionAdmission admission,
            TlsAcceptor tls,
            @Nullable Integer maxPerAddress,
            List<ProtocolDetector.AlternateProtocol> protocols) {
        // Handshakes and established connections have their own limits. This one only bounds the
        // sockets that they have replaced and that are not closed yet.
        var sockets =
                new AddressLimiter(
                        admission.capacity() + 2 * tls.maxHandshakes(),
                        maxPerAddress == null ? Integer.MAX_VALUE : maxPerAddress);
        return new ListenerSetup(admission, tls, tls.refusals(), sockets, protocols);
    }

    /// Applies `connection_creation_rate` to new connections, and tracks those that are admitted.
    /// Call it before the listener starts.
    public void serveClients(QuotaEnforcer quotas, ClientConnectionRegistry connections) {
        clients = new Clients(quotas, connections);
    }

    /// Charges connections and their incomplete HTTP/2 frames to their owners. Call it before the
    /// listener starts.
    public void chargeMemory(GrpcReceiveBudgets budgets, UnauthenticatedMemory unauthenticated) {
        unauthenticatedMemory = unauthenticated;
        receiveBuffers = budgets.buffers();
        admission.chargeMemory(budgets.connections(), tls != null);
    }

    @Nullable UnauthenticatedMemory unauthenticatedMemory() {
        return unauthenticatedMemory;
    }

    /// Requires the PROXY protocol from these addresses. Call it before the listener starts.
    public void trustProxies(List<AddressRange> addresses) {
        proxies = addresses.isEmpty() ? null : new ProxyProtocolAcceptor(addresses, refusals);
    }

    boolean hasTrustedProxies() {
        return proxies != null;
    }

    /// Gives connections an [Http2ResetLimiter]. Those between nodes need none.
    void limitResets() {
        limitsResets = true;
    }

    /// Sets the extension of HTTP/2 connections. Call it before the listener starts.
    public void extendHttp2(Http2Extension added) {
        extension = added;
    }

    /// Resets the calls that wait for their client for `timeoutMs`; see [StalledCallMonitor]. Call
    /// it before the listener starts.
    public void resetStalledCalls(long timeoutMs) {
        stallTimeoutMs = timeoutMs;
    }

    @Override
    public void onAccepted(Channel connection) {
        var _ = ReadSizeLimiter.of(connection);
        var acceptor = proxies;
        if (acceptor == null) {
            admit(connection);
        } else {
            acceptor.accept(connection, () -> admit(connection));
        }
    }

    /// Applies the limits to a new connection. The purpose of `connection_creation_rate` is to
    /// limit the cost of handshakes, so it applies before the certificate is known, and therefore
    /// also to super users.
    private void admit(Channel connection) {
        if (!(ClientAddress.of(connection) instanceof InetSocketAddress peer)) {
            refuse(connection);
            return;
        }
        var served = clients;
        if (served != null) {
            if (!served.quotas().tryAdmitConnection(peer.getAddress())) {
                refusals.record(RefusalCause.CONNECTION_RATE, peer);
                refuse(connection);
                return;
            }
            served.connections()
                    .add(connection, peer, () -> ConnectionSlot.principalOf(connection));
        }
        if (sockets != null) {
            var limit = sockets.add(peer.getAddress());
            if (tls != null && limit.equals(Optional.of(RefusalCause.ADDRESS_LIMIT))) {
                tls.accept(connection, () -> admitOnlySuperUser(connection, peer));
                return;
            } else if (limit.isPresent()) {
                refusals.record(limit.get(), peer);
                refuse(connection);
                return;
            }
            connection.closeFuture().addListener(_ -> sockets.remove(peer.getAddress()));
        }
        if (tls == null) {
            admission.register(connection);
        } else {
            tls.accept(connection, () -> admission.register(connection));
        }
    }

    /// Closes a connection above the limit of its address, unless its certificate is that of a
    /// super user. Until then, only the limits on handshakes apply to it.
    private void admitOnlySuperUser(Channel connection, InetSocketAddress peer) {
        admission.register(connection);
        if (!ConnectionSlot.of(connection).isSuperUser()) {
            refusals.record(RefusalCause.ADDRESS_LIMIT, peer);
            refuse(connection);
        }
    }

    @Override
    public void onFirstBytes(Channel connection) {
        admission.onFirstBytes(connection);
    }

    private static void refuse(Channel connection) {
        // Bypasses the pipeline, so that nothing can be read from the connection.
        connection.unsafe().close(connection.voidPromise());
    }

    @Override
    public Attributes onHttp2(ChannelHandlerContext detector, GrpcHttp2ConnectionHandler http2) {
        var slot = ConnectionSlot.of(detector.channel());
        if (!slot.isAdmitted()) {
            var gate = new Http2LoginGate(slot, http2, admission.acceptsTokens());
            detector.pipeline().addAfter(detector.name(), null, gate);
        }
        if (limitsHttp2Abuse()) {
            var guard = new Http2AbuseGuard(detector.channel(), http2, refusals);
            detector.pipeline().addAfter(detector.name(), null, guard);
        }
        if (stallTimeoutMs > 0) {
            StalledCallMonitor.install(detector.channel(), http2, stallTimeoutMs);
        }
        var channel = detector.channel();
        extension.install(http2, () -> Http2LoginGate.onLoginStarted(channel));
        if (!slot.isAdmitted()) {
            ForwardedRequestDetector.install(http2, slot);
        }
        if (limitsResets) {
            Http2ResetLimiter.install(channel, http2, refusals);
        }
        var budget = receiveBuffers;
        if (budget != null) {
            var limiter = new IncompleteFrameLimiter(detector.channel(), budget);
            detector.pipeline().addAfter(detector.name(), null, limiter);
        }
        var session = TlsAcceptor.sessionOf(detector.channel());
        var attributes = Attributes.newBuilder().set(SLOT, slot);
        if (session != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
        }
        return attributes.build();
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

    ConnectionAdmission admission() {
        return admission;
    }
}
