// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import dev.weir.common.Endpoint;
import dev.weir.metadata.quorum.peer.QuorumTls;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLSocket;

/// Finds out whether TLS is the reason that this node cannot connect to another node's internal or
/// quorum port. It opens a test connection with this node's TLS settings, and waits for the peer's
/// first HTTP/2 frame.
///
/// Thread-safe.
public final class PeerTlsProbe {
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final int READ_TIMEOUT_MS = 2_000;

    /// The connection preface and an empty SETTINGS frame (RFC 9113, section 3.4).
    private static final byte[] PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
                    .getBytes(StandardCharsets.US_ASCII);

    private static final int TLS_ALERT_RECORD = 21;

    /// The first byte of a short HTTP/2 frame.
    private static final int HTTP2_FRAME = 0;

    private static final int NO_RESPONSE = -1;

    /// Null if this node connects in plaintext.
    private final @Nullable PeerContexts contexts;

    PeerTlsProbe(@Nullable PeerContexts contexts) {
        this.contexts = contexts;
    }

    /// Probes an address. Blocks for a few seconds at most.
    ///
    /// @return the cause, as a clause about the peer; empty if the connection works or fails for
    ///   another reason
    public Optional<String> check(Endpoint address) {
        if (contexts == null) {
            return plaintextResponse(address) == TLS_ALERT_RECORD
                    ? Optional.of(
                            "it requires TLS, but this node has no tls.dir or has"
                                    + " insecure.peer.connections=true")
                    : Optional.empty();
        }
        var cause = new Handshake(contexts).check(address);
        // A peer that is shutting down also resets the connection, but accepts no second one.
        return cause.isPresent() ? new Handshake(contexts).check(address) : cause;
    }

    private static int plaintextResponse(Endpoint address) {
        try (var socket = connect(address)) {
            socket.getOutputStream().write(PREFACE);
            return socket.getInputStream().read();
        } catch (IOException _) {
            return NO_RESPONSE;
        }
    }

    private static Socket connect(Endpoint address) throws IOException {
        var socket = new Socket();
        try {
            socket.connect(
                    new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
            socket.setSoTimeout(READ_TIMEOUT_MS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// A class of its own, so that a node without TLS loads no TLS classes.
    private static final class Handshake {
        private final PeerContexts contexts;
        private boolean isPeerVerified;

        Handshake(PeerContexts contexts) {
            this.contexts = contexts;
        }

        Optional<String> check(Endpoint address) {
            try (var tcp = connect(address)) {
                try {
                    exchange(tcp, address);
                    return Optional.empty();
                } catch (IOException e) {
                    return explain(e, address);
                }
            } catch (IOException _) {
                return Optional.empty();
            }
        }

        private void exchange(Socket tcp, Endpoint address) throws IOException {
            var factory = contexts.create(_ -> onPeerVerified()).getSocketFactory();
            try (var socket = (SSLSocket) factory.createSocket(tcp, null, address.port(), true)) {
                var parameters = socket.getSSLParameters();
                parameters.setProtocols(new String[] {QuorumTls.PROTOCOL});
                parameters.setApplicationProtocols(new String[] {"h2"});
                socket.setSSLParameters(parameters);
                // In TLS 1.3, a client learns that its certificate was refused when it first reads.
                socket.getOutputStream().write(PREFACE);
                var _ = socket.getInputStream().read();
            }
        }

        /// Accepts any node, because another node at the address is not a fault of TLS.
        private boolean onPeerVerified() {
            isPeerVerified = true;
            return true;
        }

        private Optional<String> explain(IOException failure, Endpoint address) {
            if (find(failure, SocketTimeoutException.class).isPresent()) {
                return Optional.empty();
            }
            if (find(failure, CertificateException.class).isPresent()) {
                return Optional.of(describeCertificate(failure));
            }
            // The reset of the connection often overtakes the peer's alert.
            if (isPeerVerified || String.valueOf(failure.getMessage()).contains("fatal alert")) {
                return Optional.of(describeRefusal());
            }
            return plaintextResponse(address) == HTTP2_FRAME
                    ? Optional.of("it does not accept TLS, because it has no tls.dir")
                    : Optional.empty();
        }

        private static String describeCertificate(IOException failure) {
            return find(failure, CertificateExpiredException.class)
                    .map(e -> "its certificate has expired (" + e.getMessage() + ")")
                    .or(
                            () ->
                                    find(failure, CertificateNotYetValidException.class)
                                            .map(
                                                    e ->
                                                            "its certificate is not valid yet ("
                                                                    + e.getMessage()
                                                                    + "); check the clocks"))
                    .or(
                            () ->
                                    find(failure, NodeTrustManager.UnexpectedPeerException.class)
                                            .map(Throwable::getMessage))
                    .orElse(
                            "its certificate is not a server certificate from an authority in this"
                                    + " node's ca.crt");
        }

        private String describeRefusal() {
            var expiry = contexts.certificate().getNotAfter().toInstant();
            return expiry.isBefore(Instant.now())
                    ? "it refuses this node's certificate, which expired at " + expiry
                    : "it refuses this node's certificate; its log has the cause, and its ca.crt"
                            + " must contain the issuer";
        }

        private static <T extends Throwable> Optional<T> find(Throwable failure, Class<T> type) {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .filter(type::isInstance)
                    .map(type::cast)
                    .findFirst();
        }
    }
}
