// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;

import org.jspecify.annotations.Nullable;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// The trust manager of one incoming handshake. It verifies the peer's certificate against
/// `ca.crt`, and states the cause of a rejection.
final class PeerCertificateVerifier extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager authorities;
    private final boolean isNodeRequired;

    /// Thrown for a certificate that is not accepted.
    static final class RejectedCertificateException extends CertificateException {
        private final RefusalCause refusal;

        RejectedCertificateException(
                RefusalCause refusal, X509Certificate certificate, @Nullable Throwable cause) {
            // The JDK derives the alert, such as certificate_expired, from the cause.
            super(
                    "subject '%s', issuer '%s', valid from %s to %s"
                            .formatted(
                                    certificate.getSubjectX500Principal().getName(),
                                    certificate.getIssuerX500Principal().getName(),
                                    certificate.getNotBefore().toInstant(),
                                    certificate.getNotAfter().toInstant()),
                    cause);
            this.refusal = refusal;
        }

        RefusalCause refusal() {
            return refusal;
        }
    }

    PeerCertificateVerifier(X509ExtendedTrustManager authorities, boolean isNodeRequired) {
        this.authorities = authorities;
        this.isNodeRequired = isNodeRequired;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            authorities.checkClientTrusted(chain, authType, engine);
        } catch (CertificateException e) {
            throw new RejectedCertificateException(causeOf(e), chain[0], e.getCause());
        }
        if (isNodeRequired
                && !(CertificateIdentity.of(chain[0]).orElse(null) instanceof Principal.Node)) {
            throw new RejectedCertificateException(
                    RefusalCause.CERTIFICATE_NOT_NODE, chain[0], null);
        }
    }

    private static RefusalCause causeOf(CertificateException failure) {
        for (Throwable each = failure; each != null; each = each.getCause()) {
            if (each instanceof CertificateExpiredException) {
                return RefusalCause.CERTIFICATE_EXPIRED;
            }
            if (each instanceof CertificateNotYetValidException) {
                return RefusalCause.CERTIFICATE_NOT_YET_VALID;
            }
        }
        return RefusalCause.CERTIFICATE_UNTRUSTED;
    }

    /// Returns the authorities that the handshake names. A browser then asks its user for a
    /// certificate only if it has one from these.
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw unsupported();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw unsupported();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        throw unsupported();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        throw unsupported();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw unsupported();
    }

    private static CertificateException unsupported() {
        return new CertificateException("only the clients of an SSLEngine are verified");
    }
}
