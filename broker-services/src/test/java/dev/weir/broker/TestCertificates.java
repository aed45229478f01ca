// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.function.UnaryOperator;

/// A certificate authority for tests. It creates its certificates at run time, because certificates
/// checked into the repository would eventually expire. Each method writes the TLS files of a node
/// (`tls.dir`) or of a client to a directory, replaces any existing files, and returns the
/// directory.
public final class TestCertificates {
    private final X509Bundle authority;

    /// Creates an authority that is unrelated to all others.
    public TestCertificates() {
        try {
            authority =
                    builder()
                            .subject("CN=Test CA " + UUID.randomUUID())
                            .notAfter(Instant.now().plus(Duration.ofDays(3650)))
                            .setIsCertificateAuthority(true)
                            .setKeyUsage(true, CertificateBuilder.KeyUsage.keyCertSign)
                            .buildSelfSigned();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /// Writes the certificate of a node on `127.0.0.1` and `localhost`, valid for a year.
    public Path node(Path directory, int nodeId) {
        return issue(directory, new Principal.Node(nodeId), UnaryOperator.identity());
    }

    public Path user(Path directory, String name) {
        return issue(directory, new Principal.User(name), UnaryOperator.identity());
    }

    public Path superUser(Path directory) {
        return issue(directory, new Principal.SuperUser("admin"), UnaryOperator.identity());
    }

    /// Writes a certificate for `principal`, after `adjust` has changed its dates, names or
    /// algorithm.
    public Path issue(
            Path directory, Principal principal, UnaryOperator<CertificateBuilder> adjust) {
        try {
            var builder =
                    builder()
                            .subject("CN=" + javax.naming.ldap.Rdn.escapeValue(principal.name()))
                            .addSanUriName(CertificateIdentity.uriOf(principal))
                            .addExtendedKeyUsageClientAuth();
            if (principal instanceof Principal.Node) {
                builder.addSanDnsName("localhost")
                        .addSanIpAddress("127.0.0.1")
                        .addExtendedKeyUsageServerAuth();
            }
            return issue(directory, adjust.apply(builder));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /// Writes an arbitrary certificate; see [#builder].
    public Path issue(Path directory, CertificateBuilder builder) {
        try {
            var issued = builder.buildIssuedBy(authority);
            trustOnly(directory);
            Files.writeString(directory.resolve("tls.key"), issued.getPrivateKeyPEM());
            Files.writeString(directory.resolve("tls.crt"), issued.getCertificatePEM());
            return directory;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /// Writes only `ca.crt`.
    public Path trustOnly(Path directory) {
        try {
            Files.createDirectories(directory);
            Files.writeString(directory.resolve("ca.crt"), authorityPem());
            return directory;
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    public String authorityPem() {
        return authority.getCertificatePEM();
    }

    /// Returns a builder for a P-256 certificate that is valid from yesterday for a year.
    public static CertificateBuilder builder() {
        return new CertificateBuilder()
                .ecp256()
                .notBefore(Instant.now().minus(Duration.ofDays(1)))
                .notAfter(Instant.now().plus(Duration.ofDays(365)));
    }
}
