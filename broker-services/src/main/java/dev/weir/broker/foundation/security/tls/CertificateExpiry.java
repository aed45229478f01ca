// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.client.tls.TlsMaterial;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// The expiry time of one TLS certificate: either a node's own, or that of its certificate
/// authority.
record CertificateExpiry(Kind kind, Instant notAfter) {

    /// The role of a certificate.
    enum Kind {
        NODE("node", "the certificate in tls.dir"),
        AUTHORITY("ca", "the certificate authority in tls.dir"),
        CLIENT_FACING("client", "the certificate in client.tls.dir");

        private final String label;
        private final String description;

        Kind(String label, String description) {
            this.label = label;
            this.description = description;
        }

        /// Returns the value of the `certificate` label.
        String label() {
            return label;
        }
    }

    /// Returns the expiry of the certificate of this kind in `material`.
    static CertificateExpiry of(Kind kind, TlsMaterial material) {
        var chain = material.chain();
        return new CertificateExpiry(
                kind, kind == Kind.AUTHORITY ? authorityEnd(material) : end(chain.getFirst()));
    }

    /// Considers only the issuers of the node's certificate. An authority that remains in `ca.crt`
    /// after a rotation does not matter, and of two versions of one authority the later one does.
    private static Instant authorityEnd(TlsMaterial material) {
        var chain = material.chain();
        var issuers = chain.stream().map(X509Certificate::getIssuerX500Principal).toList();
        var root =
                material.authorities().stream()
                        .filter(authority -> issuers.contains(authority.getSubjectX500Principal()))
                        .map(CertificateExpiry::end)
                        .max(Comparator.naturalOrder());
        var intermediates =
                chain.stream()
                        .skip(1)
                        .filter(
                                each ->
                                        !each.getSubjectX500Principal()
                                                .equals(each.getIssuerX500Principal()))
                        .map(CertificateExpiry::end);
        return Stream.concat(root.stream(), intermediates)
                .min(Comparator.naturalOrder())
                .orElse(end(chain.getFirst()));
    }

    private static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    /// Returns the problem to report at `now`, if the certificate ends within `warning`.
    Optional<NodeProblem> problem(Instant now, Duration warning) {
        if (now.plus(warning).isBefore(notAfter)) {
            return Optional.empty();
        }
        boolean isExpired = now.isAfter(notAfter);
        return Optional.of(
                new NodeProblem(
                        HealthCode.CERTIFICATE_EXPIRING,
                        isExpired ? Severity.BROKEN : Severity.DEGRADED,
                        kind.description + (isExpired ? " expired at " : " expires at ") + notAfter,
                        (kind == Kind.CLIENT_FACING
                                        ? "Get a new certificate from its issuer"
                                        : "Run 'weir cert renew'")
                                + " and copy the new files to the node, which loads them without a"
                                + " restart."));
    }
}
