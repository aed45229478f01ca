// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.cli.cert.Keytool.CertifiedKey;
import dev.weir.client.tls.TlsException;
import dev.weir.client.tls.TlsMaterial;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/// A cluster's private certificate authority, stored as a [TlsMaterial] directory: `tls.crt` and
/// `tls.key` are used to sign certificates, and `ca.crt` lists all authorities that nodes and
/// clients trust. Immutable.
///
/// While the authority is being replaced, `ca.crt` has two entries, and the subdirectory `next`
/// holds the new authority until it starts to sign.
record CertificateAuthority(Path directory, CertifiedKey signer, List<X509Certificate> trusted) {
    private static final Duration VALIDITY = Duration.ofDays(3650);

    /// The authority outlives the certificates that it issues by at least this time.
    private static final Duration MARGIN = Duration.ofDays(365);

    static CertificateAuthority create(Path directory) {
        var signer = newSigner();
        return store(directory, signer, List.of(signer.certificate()));
    }

    /// @throws TlsException if the directory holds no key pair
    static CertificateAuthority read(Path directory) {
        var material = TlsMaterial.read(directory);
        return new CertificateAuthority(
                directory, identity(directory, material), material.authorities());
    }

    static CertifiedKey identity(Path directory, TlsMaterial material) {
        var key = material.key();
        if (key == null) {
            throw new TlsException(
                    directory.resolve(TlsMaterial.KEY_FILE)
                            + " is missing: restore it from a backup");
        }
        return new CertifiedKey(material.chain().getFirst(), key);
    }

    /// Returns an authority that can issue certificates of the given validity. Extends and stores
    /// its own certificate if necessary, also if that has expired.
    CertificateAuthority validFor(Duration validity) {
        var required = validity.plus(MARGIN);
        var old = signer.certificate();
        if (old.getNotAfter().toInstant().isAfter(Instant.now().plus(required))) {
            return this;
        }
        var extended = Keytool.extendAuthority(signer, VALIDITY.plus(validity));
        return store(
                directory,
                extended,
                trusted.stream()
                        .map(each -> each.equals(old) ? extended.certificate() : each)
                        .toList());
    }

    /// Creates the next authority, unless it exists, and trusts it in addition to this one.
    CertificateAuthority prepareReplacement() {
        var next = isReplacementPrepared() ? read(nextDirectory()) : create(nextDirectory());
        return store(
                directory,
                signer,
                Stream.concat(trusted.stream(), next.trusted.stream()).distinct().toList());
    }

    /// Makes the next authority the signer. Changes nothing if it already is.
    ///
    /// @throws TlsException if no replacement is in progress
    CertificateAuthority switchToReplacement() {
        if (!isReplacementPrepared()) {
            throw new TlsException(
                    "there is no new certificate authority: run 'weir cert rotate-ca prepare'"
                            + " first");
        }
        return store(directory, read(nextDirectory()).signer, trusted);
    }

    /// Trusts only the new authority.
    ///
    /// @throws TlsException if it does not sign yet
    CertificateAuthority finishReplacement() throws IOException {
        if (isReplacementPrepared()) {
            if (!read(nextDirectory()).signer.key().equals(signer.key())) {
                throw new TlsException(
                        "the new certificate authority is not in use yet: run 'weir cert rotate-ca"
                                + " switch' first");
            }
            for (var file :
                    List.of(
                            TlsMaterial.CERTIFICATE_FILE,
                            TlsMaterial.KEY_FILE,
                            TlsMaterial.AUTHORITIES_FILE,
                            "")) {
                Files.deleteIfExists(nextDirectory().resolve(file));
            }
        }
        return store(directory, signer, List.of(signer.certificate()));
    }

    private boolean isReplacementPrepared() {
        return Files.exists(nextDirectory().resolve(TlsMaterial.CERTIFICATE_FILE));
    }

    private Path nextDirectory() {
        return directory.resolve("next");
    }

    private static CertifiedKey newSigner() {
        return Keytool.createAuthority("Weir CA " + UUID.randomUUID(), VALIDITY);
    }

    private static CertificateAuthority store(
            Path directory, CertifiedKey signer, List<X509Certificate> trusted) {
        CertificateFiles.writeMaterial(directory, signer, trusted);
        return new CertificateAuthority(directory, signer, trusted);
    }
}
