// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// A PEM file of certificate authorities that are trusted in addition to those of the JVM.
/// Thread-safe.
final class CaBundle {

    private static final int MAX_BYTES = 16 << 20;

    private final String variable;
    private final String file;

    private volatile @Nullable Loaded latest;

    private record Loaded(FileTime modified, long sizeBytes, SSLSocketFactory sockets) {}

    CaBundle(String variable, String file) {
        this.variable = variable;
        this.file = file;
    }

    /// Returns the same instance until the file changes, which lets the JDK reuse connections.
    SSLSocketFactory sockets() throws OutboundConfigException {
        try {
            var path = Path.of(file);
            var now = Files.readAttributes(path, BasicFileAttributes.class);
            var loaded = latest;
            if (loaded == null
                    || !loaded.modified().equals(now.lastModifiedTime())
                    || loaded.sizeBytes() != now.size()) {
                loaded = new Loaded(now.lastModifiedTime(), now.size(), trusting(read(path)));
                latest = loaded;
            }
            return loaded.sockets();
        } catch (IOException | GeneralSecurityException | InvalidPathException e) {
            throw new OutboundConfigException(
                    "%s names %s, which is not a readable PEM file of certificates (%s). Correct the file or the variable"
                            .formatted(variable, file, e));
        }
    }

    private static List<Certificate> read(Path path) throws IOException, CertificateException {
        try (var in = Files.newInputStream(path)) {
            var certificates =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(
                                    new ByteArrayInputStream(in.readNBytes(MAX_BYTES)));
            if (certificates.isEmpty()) {
                throw new CertificateException("the file is empty");
            }
            return List.copyOf(certificates);
        }
    }

    private static SSLSocketFactory trusting(List<Certificate> additional)
            throws GeneralSecurityException, IOException {
        var authorities = new ArrayList<>(additional);
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init((KeyStore) null);
        for (var manager : trust.getTrustManagers()) {
            if (manager instanceof X509TrustManager defaults) {
                authorities.addAll(List.of(defaults.getAcceptedIssuers()));
            }
        }
        var store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (int i = 0; i < authorities.size(); i++) {
            store.setCertificateEntry(Integer.toString(i), authorities.get(i));
        }
        trust.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context.getSocketFactory();
    }
}
