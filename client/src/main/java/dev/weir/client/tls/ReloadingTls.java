// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.tls;

import io.grpc.util.AdvancedTlsX509TrustManager;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Consumer;

import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/// A key manager and a trust manager that can reload their [TlsMaterial] from a directory. New
/// handshakes use the files as of the last successful [#reload]; open connections are not affected.
/// Without `ca.crt`, the JDK's default certificate authorities are trusted.
///
/// It has no thread of its own. Thread-safe.
public final class ReloadingTls {
    private final Path directory;
    private final Consumer<TlsMaterial> validator;
    private final SwappableKeyManager keyManager;
    private final AdvancedTlsX509TrustManager trustManager;
    private TlsMaterial.Contents contents;
    private volatile TlsMaterial material;

    /// Reads `directory`.
    ///
    /// @param validator throws a [TlsException] for material that must not be used, now or on
    ///   reload
    /// @throws TlsException if the files are invalid
    public ReloadingTls(Path directory, Consumer<TlsMaterial> validator) {
        this.directory = directory;
        this.validator = validator;
        contents = TlsMaterial.Contents.read(directory);
        material = contents.parse();
        validator.accept(material);
        keyManager = new SwappableKeyManager(material);
        try {
            trustManager = AdvancedTlsX509TrustManager.newBuilder().build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a trust manager", e);
        }
        trust(material.authorities());
    }

    /// Reads the files again, and uses them if their contents have changed. Modification times are
    /// ignored, because copies and symbolic links do not change them reliably. Blocks on file I/O.
    ///
    /// @return whether the material changed
    /// @throws TlsException if the new files are invalid; all previous material then stays in use
    public synchronized boolean reload() {
        var read = TlsMaterial.Contents.read(directory);
        if (read.isSameAs(contents)) {
            return false;
        }
        var next = read.parse();
        // A file that is missing in the middle of a copy must not widen the trust or drop the
        // identity.
        requireKept(TlsMaterial.AUTHORITIES_FILE, material.authorities(), next.authorities());
        requireKept(TlsMaterial.CERTIFICATE_FILE, material.chain(), next.chain());
        validator.accept(next);
        trust(next.authorities());
        keyManager.replace(next);
        material = next;
        contents = read;
        return true;
    }

    public Path directory() {
        return directory;
    }

    /// Returns the material that new handshakes use.
    public TlsMaterial material() {
        return material;
    }

    public X509ExtendedKeyManager keyManager() {
        return keyManager;
    }

    /// Returns the trust manager. For a server's certificate, it also verifies the host name.
    public X509ExtendedTrustManager trustManager() {
        return trustManager;
    }

    private void requireKept(
            String file, List<X509Certificate> before, List<X509Certificate> after) {
        if (!before.isEmpty() && after.isEmpty()) {
            throw new TlsException(directory.resolve(file) + " is missing: restore it");
        }
    }

    private void trust(List<X509Certificate> authorities) {
        try {
            if (authorities.isEmpty()) {
                trustManager.useSystemDefaultTrustCerts();
            } else {
                trustManager.updateTrustCredentials(authorities.toArray(X509Certificate[]::new));
            }
        } catch (GeneralSecurityException | IOException e) {
            throw new TlsException(
                    "cannot load the trusted certificate authorities for "
                            + directory
                            + ": "
                            + e.getMessage(),
                    e);
        }
    }
}
