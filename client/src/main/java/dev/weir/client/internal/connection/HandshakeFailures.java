// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ClientException.HandshakeFailed;
import dev.weir.client.ClientException.HandshakeFailed.Kind;
import dev.weir.client.TlsConfig;
import dev.weir.client.tls.TlsException;
import dev.weir.client.tls.TlsMaterial;

import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLHandshakeException;

/// Recognizes handshake failures that a retry cannot fix, such as connecting without TLS to a node
/// that requires it, and builds an error that tells the user what to do. Some failures must be
/// recognized by their message text, because the JDK and Netty have no specific exception for them.
///
/// A connection that merely closes or times out during the handshake remains retriable, because the
/// node may just be stopping or overloaded.
final class HandshakeFailures {
    private static final int MAX_CAUSE_DEPTH = 16;

    private HandshakeFailures() {}

    /// Returns the handshake failure that a call's status shows, or `null` if it shows none.
    static @Nullable HandshakeFailed diagnose(
            String address, Optional<TlsConfig> tls, Status status) {
        var causes = new ArrayList<Throwable>();
        for (var cause = status.getCause();
                cause != null && causes.size() < MAX_CAUSE_DEPTH;
                cause = cause.getCause()) {
            causes.add(cause);
        }
        if (tls.isPresent()) {
            return causes.isEmpty() ? null : diagnose(address, tls.get(), causes);
        }
        // A TLS alert starts with the bytes 15 03.
        boolean isTlsRequired =
                causes.stream().anyMatch(e -> mentions(e, "Hex dump for first 5 bytes: 1503"));
        return isTlsRequired
                ? new HandshakeFailed(
                        Kind.TLS_REQUIRED,
                        address,
                        address + " requires TLS: use ConnectionConfig.ofProfile or withTls",
                        status.getCause())
                : null;
    }

    private static @Nullable HandshakeFailed diagnose(
            String address, TlsConfig tls, List<Throwable> causes) {
        var kind = kindOf(causes);
        if (kind == null) {
            return null;
        }
        var detail = String.valueOf(causes.getLast().getMessage());
        var message =
                switch (kind) {
                    case TLS_NOT_ENABLED ->
                            address
                                    + " does not use TLS: connect without TLS, or set tls.dir on"
                                    + " the node";
                    case SERVER_CERTIFICATE_EXPIRED ->
                            "the certificate of %s has expired or is not valid yet (%s): renew it with 'weir cert renew' and copy it to the node, or correct this machine's clock"
                                    .formatted(address, detail);
                    case SERVER_CERTIFICATE_UNTRUSTED ->
                            "the certificate of %s is not signed by an authority in %s: use the ca.crt of that cluster"
                                    .formatted(address, trustSource(tls));
                    case WRONG_HOST_NAME ->
                            "the certificate of %s is for another host (%s): connect to a name or address that it lists, or issue one that lists this host"
                                    .formatted(address, detail.replaceFirst("\\.$", ""));
                    case CLIENT_CERTIFICATE_REJECTED -> describeOwnCertificate(address, tls);
                    case TLS_REQUIRED, OTHER ->
                            "the TLS handshake with " + address + " failed: " + detail;
                };
        return new HandshakeFailed(kind, address, message, causes.getFirst());
    }

    private static @Nullable Kind kindOf(List<Throwable> causes) {
        if (causes.stream().anyMatch(e -> mentions(e, "not an SSL/TLS record"))) {
            return Kind.TLS_NOT_ENABLED;
        }
        if (has(causes, CertificateExpiredException.class)
                || has(causes, CertificateNotYetValidException.class)) {
            return Kind.SERVER_CERTIFICATE_EXPIRED;
        }
        if (has(causes, CertPathBuilderException.class)
                || has(causes, CertPathValidatorException.class)) {
            return Kind.SERVER_CERTIFICATE_UNTRUSTED;
        }
        var root = causes.getLast();
        if (root instanceof CertificateException) {
            boolean isAboutName = mentions(root, "name") || mentions(root, "subject alternative");
            return isAboutName ? Kind.WRONG_HOST_NAME : Kind.OTHER;
        }
        if (root instanceof SSLHandshakeException && mentions(root, "Received fatal alert")) {
            boolean isAboutCertificate =
                    mentions(root, "certificate") || mentions(root, "unknown_ca");
            return isAboutCertificate ? Kind.CLIENT_CERTIFICATE_REJECTED : Kind.OTHER;
        }
        return null;
    }

    /// Finds the likely cause in the client's files, because the alert does not state it.
    private static String describeOwnCertificate(String address, TlsConfig tls) {
        Optional<X509Certificate> own;
        try {
            own = tls.directory().map(TlsMaterial::read).flatMap(TlsMaterial::certificate);
        } catch (TlsException e) {
            return address + " rejected the client's certificate: " + e.getMessage();
        }
        if (own.isEmpty()) {
            return address + " requires a client certificate: check that this is a client port";
        }
        var rejected =
                address
                        + " rejected the certificate "
                        + tls.directory().orElseThrow().resolve(TlsMaterial.CERTIFICATE_FILE);
        var notAfter = own.get().getNotAfter().toInstant();
        var notBefore = own.get().getNotBefore().toInstant();
        if (Instant.now().isAfter(notAfter)) {
            return "%s, which expired at %s: renew it with 'weir cert renew'"
                    .formatted(rejected, notAfter);
        }
        if (Instant.now().isBefore(notBefore)) {
            return "%s, which is not valid before %s: check the clocks"
                    .formatted(rejected, notBefore);
        }
        return "%s, issued by %s: check that this is a client port, or create one with 'weir cert user' from the authority in the node's ca.crt"
                .formatted(rejected, own.get().getIssuerX500Principal().getName());
    }

    private static String trustSource(TlsConfig tls) {
        return tls.directory()
                .map(directory -> directory.resolve(TlsMaterial.AUTHORITIES_FILE))
                .filter(Files::exists)
                .map(Path::toString)
                .orElse("the JDK's trust store");
    }

    private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
        return causes.stream().anyMatch(type::isInstance);
    }

    private static boolean mentions(Throwable failure, String text) {
        return String.valueOf(failure.getMessage()).contains(text);
    }
}
