// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.tls;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// The certificates and key in a directory whose files are named as in a Kubernetes TLS secret.
/// Immutable.
///
/// | File | Contents, in PEM format |
/// |---|---|
/// | `tls.crt` | The certificate, followed by any intermediate certificates. |
/// | `tls.key` | Its unencrypted private key. Required if and only if `tls.crt` exists. |
/// | `ca.crt` | The trusted certificate authorities. |
///
/// @param chain the contents of `tls.crt`; empty if it does not exist
/// @param key the key of the first certificate in `chain`; null if `chain` is empty
/// @param authorities the contents of `ca.crt`; empty if it does not exist
public record TlsMaterial(
        List<X509Certificate> chain, @Nullable PrivateKey key, List<X509Certificate> authorities) {

    public static final String CERTIFICATE_FILE = "tls.crt";
    public static final String KEY_FILE = "tls.key";
    public static final String AUTHORITIES_FILE = "ca.crt";

    private static final int MAX_FILE_BYTES = 1 << 20;

    public TlsMaterial {
        chain = List.copyOf(chain);
        authorities = List.copyOf(authorities);
    }

    /// Reads a directory. Checks that the key belongs to the certificate, but neither dates nor
    /// issuers.
    ///
    /// @throws TlsException if a file is unreadable, malformed or larger than 1 MiB, or if the key
    ///   and the certificate are not a pair
    public static TlsMaterial read(Path directory) {
        return Contents.read(directory).parse();
    }

    /// Returns the first certificate of the chain, if there is one.
    public Optional<X509Certificate> certificate() {
        return chain.stream().findFirst();
    }

    /// Omits the key.
    @Override
    public String toString() {
        return "TlsMaterial["
                + certificate()
                        .map(c -> c.getSubjectX500Principal().getName())
                        .orElse("no certificate")
                + "]";
    }

    /// The bytes of the three files, which can be compared without being parsed.
    static final class Contents {
        private final Path directory;
        private final byte @Nullable [] chain;
        private final byte @Nullable [] key;
        private final byte @Nullable [] authorities;

        private Contents(Path directory) {
            this.directory = directory;
            chain = bytes(directory.resolve(CERTIFICATE_FILE));
            key = bytes(directory.resolve(KEY_FILE));
            authorities = bytes(directory.resolve(AUTHORITIES_FILE));
        }

        static Contents read(Path directory) {
            if (!Files.isDirectory(directory)) {
                throw new TlsException(
                        directory + " is not a directory, or is not accessible to this user");
            }
            return new Contents(directory);
        }

        boolean isSameAs(Contents other) {
            return Arrays.equals(chain, other.chain)
                    && Arrays.equals(key, other.key)
                    && Arrays.equals(authorities, other.authorities);
        }

        TlsMaterial parse() {
            if ((chain == null) != (key == null)) {
                throw new TlsException(
                        "%s is missing: a certificate needs both %s and %s"
                                .formatted(
                                        directory.resolve(
                                                chain == null ? CERTIFICATE_FILE : KEY_FILE),
                                        CERTIFICATE_FILE,
                                        KEY_FILE));
            }
            var certificates = certificates(CERTIFICATE_FILE, chain);
            return new TlsMaterial(
                    certificates,
                    key == null
                            ? null
                            : PemKeys.read(
                                    directory.resolve(KEY_FILE),
                                    key,
                                    certificates.getFirst().getPublicKey()),
                    certificates(AUTHORITIES_FILE, authorities));
        }

        private List<X509Certificate> certificates(String name, byte @Nullable [] pem) {
            if (pem == null) {
                return List.of();
            }
            try {
                var found =
                        CertificateFactory.getInstance("X.509")
                                .generateCertificates(new ByteArrayInputStream(pem));
                if (found.isEmpty()) {
                    throw new CertificateException("the file is empty");
                }
                return found.stream().map(X509Certificate.class::cast).toList();
            } catch (CertificateException e) {
                throw new TlsException(
                        directory.resolve(name)
                                + " does not contain certificates in PEM format: "
                                + e.getMessage(),
                        e);
            }
        }

        /// Returns null if the file does not exist.
        private static byte @Nullable [] bytes(Path file) {
            try (var in = Files.newInputStream(file)) {
                var bytes = in.readNBytes(MAX_FILE_BYTES + 1);
                if (bytes.length > MAX_FILE_BYTES) {
                    throw new TlsException(file + " is larger than " + MAX_FILE_BYTES + " bytes");
                }
                return bytes;
            } catch (NoSuchFileException e) {
                return null;
            } catch (AccessDeniedException e) {
                throw new TlsException(
                        "cannot read "
                                + file
                                + ": permission denied; make it readable for user "
                                + System.getProperty("user.name"),
                        e);
            } catch (IOException e) {
                throw new TlsException("cannot read " + file + ": " + e.getMessage(), e);
            }
        }
    }
}
