// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.metadata.quorum.peer.QuorumTls;

import io.netty.channel.unix.Errors;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;

import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/// The TLS settings of one listener. It creates the JDK's engine for each connection, and reports
/// failed handshakes.
///
/// Sessions are never resumed, because each engine has its own `SSLContext`. A resumed session
/// would skip the certificates of both sides: a client would keep its access after its certificate
/// authority is no longer trusted, and would keep its old identity after its certificate is
/// renewed.
///
/// Thread-safe.
public final class ServerTls {
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

    /// In order of preference. AES-128 needs the least CPU.
    private static final String[] CIPHER_SUITES = {
        "TLS_AES_128_GCM_SHA256",
        "TLS_AES_256_GCM_SHA384",
        "TLS_CHACHA20_POLY1305_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
        "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"
    };

    private static final String UNENCRYPTED_ALERT = "Unexpected plaintext alert";

    private static final SecureRandom RANDOM = new SecureRandom();

    private final KeyManager[] identity;
    private final TrustManager[] verifier;
    private final boolean isNodeRequired;
    private final Listener listener;
    private final ConnectionRefusals refusals;
    private final AuditLog audit;

    /// Creates the settings. The internal and quorum listeners present the certificate in
    /// `tls.dir`, and require TLS 1.3 and a node's certificate. The others present
    /// [NodeTls#clientFacing], and accept clients with and without a certificate.
    public ServerTls(
            NodeTls tls,
            BrokerConfig config,
            Listener listener,
            NodeMetrics metrics,
            AuditLog audit) {
        this.isNodeRequired = listener == Listener.INTERNAL || listener == Listener.QUORUM;
        this.identity =
                new KeyManager[] {(isNodeRequired ? tls.node() : tls.clientFacing()).keyManager()};

        this.verifier =
                new TrustManager[] {
                    new PeerCertificateVerifier(tls.node().trustManager(), isNodeRequired)
                };
        this.listener = listener;
        this.refusals = new ConnectionRefusals(metrics, listener.label());
        this.audit = audit;
        // Loads the JDK's classes now, instead of on an event loop.
        var _ = newEngine();
    }

    /// Returns the recorder of this listener's refused connections.
    public ConnectionRefusals refusals() {
        return refusals;
    }

    /// Returns the engine for a new connection, which uses the current certificates.
    public SSLEngine newEngine() {
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(identity, verifier, RANDOM);
            if (isNodeRequired) {
                // The JDK issues no session ticket for a timeout beyond TLS 1.3's maximum. Clients
                // still get one, because the JDK would announce it in TLS 1.2 and then omit it.
                context.getServerSessionContext().setSessionTimeout(Integer.MAX_VALUE);
            }
            var engine = context.createSSLEngine();
            engine.setUseClientMode(false);
            engine.setSSLParameters(parameters());
            return engine;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK does not support TLS", e);
        }
    }

    /// Makes any later handshake of a connection fail. A TLS 1.2 renegotiation would bypass the
    /// handshake limits and could change the peer's certificate.
    static void forbidRenegotiation(SSLEngine engine) {
        if (engine.getSession().getProtocol().equals("TLSv1.2")) {
            engine.setEnabledProtocols(new String[0]);
        }
    }

    private SSLParameters parameters() {
        var parameters = new SSLParameters(CIPHER_SUITES, PROTOCOLS);
        parameters.setUseCipherSuitesOrder(true);
        if (isNodeRequired) {
            parameters.setProtocols(new String[] {QuorumTls.PROTOCOL});
            parameters.setNeedClientAuth(true);
        } else {
            parameters.setWantClientAuth(true);
        }
        return parameters;
    }

    /// Counts and logs a failed handshake. A rejected certificate is also a failed login.
    public void onHandshakeFailed(Throwable failure, InetSocketAddress peer) {
        var cause = RefusalCause.CLOSED_BY_PEER;
        var detail = "";
        for (var each = failure; each != null; each = each.getCause()) {
            if (each instanceof PeerCertificateVerifier.RejectedCertificateException rejected) {
                refusals.record(rejected.refusal(), peer, String.valueOf(rejected.getMessage()));
                audit.record(
                        new AuditEvent(
                                AuditEvent.Type.LOGIN_FAILED,
                                "",
                                peer.getHostString(),
                                listener == Listener.CLIENT ? "tls" : listener.label(),
                                "certificate",
                                rejected.refusal().description() + ": " + rejected.getMessage()));
                return;
            }
            if (each instanceof NotSslRecordException) {
                // Its message is a dump of the peer's bytes, which may contain a password.
                cause = RefusalCause.HANDSHAKE_FAILED;
            } else if (each instanceof SocketException
                    || each instanceof ClosedChannelException
                    || each instanceof Errors.NativeIoException) {
                cause = RefusalCause.CLOSED_BY_PEER;
                break;
            } else if (isUnencryptedAlert(each)
                    || (detail.isEmpty() && !(each instanceof DecoderException))) {

                detail = String.valueOf(each.getMessage());
                cause = causeOf(detail);
            }
        }
        refusals.record(cause, peer, detail);
    }

    /// OpenSSL rejects a certificate this way even in TLS 1.3, and the JDK cancels a handshake. The
    /// JDK wraps it in an exception that says nothing.
    private static boolean isUnencryptedAlert(Throwable failure) {
        return String.valueOf(failure.getMessage()).startsWith(UNENCRYPTED_ALERT);
    }

    /// Classifies by the message, because the JDK has no exception types for these cases.
    private static RefusalCause causeOf(String message) {
        if (message.endsWith("user_canceled") || message.endsWith("close_notify")) {
            return RefusalCause.CLOSED_BY_PEER;
        }
        if (message.contains("Received fatal alert") || message.startsWith(UNENCRYPTED_ALERT)) {
            return RefusalCause.REJECTED_BY_PEER;
        }
        if (message.contains("Empty client certificate chain")) {
            return RefusalCause.CERTIFICATE_MISSING;
        }

        return RefusalCause.HANDSHAKE_FAILED;
    }
}
