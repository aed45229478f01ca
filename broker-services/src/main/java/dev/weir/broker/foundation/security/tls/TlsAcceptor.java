// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;

/// Adds TLS to the connections of a Netty listener. A connection's protocol is detected after
/// decryption.
///
/// ```
/// socket ⇄ HandshakeGate ⇄ SslHandler ⇄ PacedWriter ⇄ HTTP/2, Kafka or HTTP/1
/// ```
///
/// No byte reaches the protocols before the handshake is complete. If the listener also allows
/// plaintext, a connection that does not start with a handshake passes as plaintext, without any of
/// these handlers. The cryptography of handshakes runs on the acceptor's own threads, so that it
/// does not delay the event loops.
///
/// Thread-safe.
public final class TlsAcceptor implements AutoCloseable {
    private static final String HTTP_1 = "http/1.1";
    private static final String HTTP_2 = "h2";
    private static final long IDLE_THREAD_TIMEOUT_S = 30;

    private final ServerTls tls;
    private final Listener listener;
    private final boolean isPlaintextAccepted;

    /// The ALPN protocols of the listener, the preferred one first.
    private final List<String> protocols;

    private final int handshakeTimeoutMs;
    private final int maxHandshakes;
    private final FairShareLimiter<HandshakeGate> handshakes;

    /// Its queue holds at most one task for each incomplete handshake.
    private final ThreadPoolExecutor threads;

    /// Creates the acceptor of a listener other than the quorum's.
    ///
    /// @param maxConnections the listener's connection limit, which also limits its handshakes
    /// @param servesBrowsers whether the listener serves the console, which needs HTTP/1
    public TlsAcceptor(
            ServerTls tls,
            BrokerConfig config,
            Listener listener,
            int maxConnections,
            boolean servesBrowsers) {
        this.tls = tls;
        this.listener = listener;
        this.isPlaintextAccepted = config.isOpen(listener);
        this.protocols =
                switch (listener) {
                    case CLIENT ->
                            servesBrowsers && !config.get(BrokerConfigKey.CLIENT_TLS_PREFER_HTTP2)
                                    ? List.of(HTTP_1, HTTP_2)
                                    : List.of(HTTP_2, HTTP_1);
                    case INTERNAL, QUORUM -> List.of(HTTP_2);
                    case METRICS, CONSOLE -> List.of(HTTP_1);
                };
        this.handshakeTimeoutMs = config.get(BrokerConfigKey.TLS_HANDSHAKE_TIMEOUT_MS);
        this.maxHandshakes =
                Math.min(config.get(BrokerConfigKey.TLS_HANDSHAKES_MAX), maxConnections);
        this.handshakes =
                new FairShareLimiter<>(
                        maxHandshakes, config.get(BrokerConfigKey.TLS_HANDSHAKES_MAX_PER_IP));
        int threadCount = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
        this.threads =
                new ThreadPoolExecutor(
                        threadCount,
                        threadCount,
                        IDLE_THREAD_TIMEOUT_S,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        new DefaultThreadFactory("weir-tls-" + listener.label(), true),
                        new ThreadPoolExecutor.DiscardPolicy());
        threads.allowCoreThreadTimeOut(true);
        tls.refusals().register(RefusalCause.values());
    }

    /// Starts the handshake of a new connection, or closes it if there are too many. Event loop
    /// only.
    ///
    /// @param onEstablished run when the connection no longer counts as a handshake
    public void accept(Channel connection, Runnable onEstablished) {
        connection.pipeline().addFirst(new HandshakeGate(this, connection, onEstablished));
    }

    /// Returns the TLS session of a connection that has delivered data, or null if it is plaintext.
    public static @Nullable SSLSession sessionOf(Channel connection) {
        var ssl = connection.pipeline().get(SslHandler.class);
        return ssl == null ? null : ssl.engine().getSession();
    }

    /// Returns the number of bytes that a connection holds of an incomplete TLS record, as of its
    /// latest `channelReadComplete`. Event loop only.
    public static IntSupplier incompleteRecordBytes(Channel connection) {
        var gate = connection.pipeline().get(HandshakeGate.class);
        return gate == null ? () -> 0 : gate::incompleteRecordBytes;
    }

    public Listener listener() {
        return listener;
    }

    /// Returns the recorder of this listener's refused connections.
    public ConnectionRefusals refusals() {
        return tls.refusals();
    }

    /// Returns the time after which an incomplete handshake is closed.
    public int handshakeTimeoutMs() {
        return handshakeTimeoutMs;
    }

    /// Returns the maximum number of incomplete handshakes.
    public int maxHandshakes() {
        return maxHandshakes;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    ServerTls tls() {
        return tls;
    }

    boolean isPlaintextAccepted() {
        return isPlaintextAccepted;
    }

    FairShareLimiter<HandshakeGate> handshakes() {
        return handshakes;
    }

    ThreadPoolExecutor threads() {
        return threads;
    }

    SSLEngine newEngine() {
        var engine = tls.newEngine();
        engine.setHandshakeApplicationProtocolSelector((_, offered) -> selectProtocol(offered));
        return engine;
    }

    /// Chooses the ALPN protocol (RFC 7301). gRPC clients offer only HTTP/2, and Kafka clients
    /// nothing. Browsers and some gRPC proxies offer both versions, and cannot be told apart here.
    private String selectProtocol(List<String> offered) {
        return protocols.stream().filter(offered::contains).findFirst().orElse("");
    }
}
