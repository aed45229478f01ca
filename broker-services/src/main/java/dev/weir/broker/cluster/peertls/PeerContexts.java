// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import dev.weir.client.tls.ReloadingTls;
import dev.weir.metadata.quorum.peer.QuorumTls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.IntPredicate;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/// Creates the TLS context of each connection to another node from the current files in `tls.dir`.
///
/// A context serves one connection, so no session is ever resumed. Resumption would skip the checks
/// of the peer's certificate, so a node would still be trusted after its certificate authority had
/// been removed.
///
/// Thread-safe; never blocks.
final class PeerContexts {
    private final ReloadingTls files;
    private final SecureRandom random = new SecureRandom();
    private volatile Authorities authorities;

    private record Authorities(List<X509Certificate> certificates, X509TrustManager verifier) {
        static Authorities of(List<X509Certificate> certificates) {
            try {
                var store = KeyStore.getInstance("PKCS12");
                store.load(null, null);
                for (var certificate : certificates) {
                    store.setCertificateEntry("ca-" + store.size(), certificate);
                }
                var factory = TrustManagerFactory.getInstance("PKIX");
                factory.init(store);
                return new Authorities(
                        certificates, (X509TrustManager) factory.getTrustManagers()[0]);
            } catch (GeneralSecurityException | IOException e) {
                throw new IllegalStateException("cannot create a trust manager", e);
            }
        }
    }

    PeerContexts(ReloadingTls files) {
        this.files = files;
        authorities = Authorities.of(files.material().authorities());
    }

    /// Returns a context that accepts only nodes whose id passes `isExpected`.
    SSLContext create(IntPredicate isExpected) {
        var trusted = authorities;
        var current = files.material().authorities();
        if (!trusted.certificates().equals(current)) {
            trusted = Authorities.of(current);
            authorities = trusted;
        }
        try {
            var context = SSLContext.getInstance(QuorumTls.PROTOCOL);
            context.init(
                    new KeyManager[] {files.keyManager()},
                    new TrustManager[] {new NodeTrustManager(trusted.verifier(), isExpected)},
                    random);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot create a TLS context", e);
        }
    }

    /// Returns the certificate that this node presents.
    X509Certificate certificate() {
        return files.material().certificate().orElseThrow();
    }
}
