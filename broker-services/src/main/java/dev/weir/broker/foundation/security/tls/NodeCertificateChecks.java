// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.tls.TlsException;
import dev.weir.client.tls.TlsMaterial;

import io.netty.util.NetUtil;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// The conditions that a node's own certificates must meet, at start-up and on reload. A violation
/// is reported as a [TlsException] that names the file and the remedy.
final class NodeCertificateChecks {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final int DNS_NAME_TYPE = 2;
    private static final int IP_ADDRESS_TYPE = 7;

    private NodeCertificateChecks() {}

    /// Checks the contents of `tls.dir`: other nodes must accept them as those of `nodeId`.
    static void checkNode(Path directory, TlsMaterial material, int nodeId) {
        var file = directory.resolve(TlsMaterial.CERTIFICATE_FILE);
        var certificate = requireCertificate(file, material);
        if (material.authorities().isEmpty()) {
            throw new TlsException(
                    directory.resolve(TlsMaterial.AUTHORITIES_FILE)
                            + " is missing: tls.dir needs the cluster's certificate authority");
        }
        var expected = new Principal.Node(nodeId);
        var found = CertificateIdentity.of(certificate);
        if (!found.equals(Optional.of(expected))) {
            throw new TlsException(
                    "%s is the certificate of %s, but node.id=%d needs the URI name %s: use this node's own certificate"
                            .formatted(
                                    file,
                                    found.map(CertificateIdentity::uriOf).orElse("no principal"),
                                    nodeId,
                                    CertificateIdentity.uriOf(expected)));
        }
        requireUsage(file, certificate, SERVER_AUTH, "serverAuth");
        requireUsage(file, certificate, CLIENT_AUTH, "clientAuth");
        requireCurrent(file, material);
        requireIssued(directory, material);
    }

    /// Checks the contents of `client.tls.dir`, whose issuer only the clients need to know.
    static void checkClientFacing(Path directory, TlsMaterial material) {
        var file = directory.resolve(TlsMaterial.CERTIFICATE_FILE);
        requireUsage(file, requireCertificate(file, material), SERVER_AUTH, "serverAuth");
        requireCurrent(file, material);
    }

    private static X509Certificate requireCertificate(Path file, TlsMaterial material) {
        return material.certificate()
                .orElseThrow(
                        () ->
                                new TlsException(
                                        file
                                                + " is missing: the node needs tls.crt and tls.key,"
                                                + " as 'weir cluster init' writes them"));
    }

    /// A certificate that lists no extended key usage may be used for everything.
    private static void requireUsage(
            Path file, X509Certificate certificate, String oid, String name) {
        try {
            var usages = certificate.getExtendedKeyUsage();
            if (usages != null && !usages.contains(oid)) {
                throw new TlsException(
                        "%s lacks the extended key usage %s: issue the certificate with that usage"
                                .formatted(file, name));
            }
        } catch (CertificateParsingException e) {
            throw new TlsException(file + " is malformed: " + e.getMessage(), e);
        }
    }

    private static void requireCurrent(Path file, TlsMaterial material) {
        var now = Instant.now();
        var certificate = material.chain().getFirst();
        if (now.isAfter(certificate.getNotAfter().toInstant())) {
            throw new TlsException(
                    "%s expired at %s: renew it with 'weir cert renew', or check this machine's clock"
                            .formatted(file, certificate.getNotAfter().toInstant()));
        }
        if (now.isBefore(certificate.getNotBefore().toInstant())) {
            throw new TlsException(
                    "%s is not valid before %s: check the clocks of this machine and of the issuer"
                            .formatted(file, certificate.getNotBefore().toInstant()));
        }
    }

    /// Verifies the chain with the same trust manager as the other nodes.
    private static void requireIssued(Path directory, TlsMaterial material) {
        try {
            var anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (var authority : material.authorities()) {
                anchors.setCertificateEntry("ca-" + anchors.size(), authority);
            }
            var factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(anchors);
            ((X509TrustManager) factory.getTrustManagers()[0])
                    .checkClientTrusted(
                            material.chain().toArray(X509Certificate[]::new), "UNKNOWN");
        } catch (GeneralSecurityException | IOException e) {
            throw new TlsException(
                    "%s cannot be verified with %s (its issuer is '%s'; %s): use the certificate and the authority of one cluster, and append any intermediate certificates to tls.crt"
                            .formatted(
                                    directory.resolve(TlsMaterial.CERTIFICATE_FILE),
                                    directory.resolve(TlsMaterial.AUTHORITIES_FILE),
                                    material.chain().getFirst().getIssuerX500Principal().getName(),
                                    (e.getCause() == null ? e : e.getCause()).getMessage()),
                    e);
        }
    }

    /// Returns whether a subject alternative name matches `host` (RFC 9525). This is only for a
    /// warning; each client verifies the name itself.
    static boolean covers(X509Certificate certificate, String host) {
        try {
            var names = certificate.getSubjectAlternativeNames();
            var address = NetUtil.createInetAddressFromIpAddressString(host);
            return names != null && names.stream().anyMatch(name -> matches(name, host, address));
        } catch (CertificateParsingException _) {
            return false;
        }
    }

    private static boolean matches(List<?> name, String host, @Nullable InetAddress address) {
        if (!(name.get(1) instanceof String value)) {
            return false;
        }
        if (address != null) {
            return name.getFirst().equals(IP_ADDRESS_TYPE)
                    && address.equals(NetUtil.createInetAddressFromIpAddressString(value));
        }
        return name.getFirst().equals(DNS_NAME_TYPE)
                && (value.equalsIgnoreCase(host)
                        || value.equalsIgnoreCase(host.replaceFirst("^[^.]+", "*")));
    }
}
