// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.tls;

import org.jspecify.annotations.Nullable;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/// A TLS key manager whose certificate and private key can be replaced at any time. Thread-safe.
///
/// A handshake first chooses an alias, and then looks up the private key and the certificate chain
/// in separate calls. The two must match even if the certificate is replaced between those calls.
/// Each certificate therefore has its own alias, and the previous certificate remains available.
final class SwappableKeyManager extends X509ExtendedKeyManager {
    private record Entry(long generation, TlsMaterial material) {
        String alias() {
            return Long.toString(generation);
        }
    }

    private volatile Entry current;
    private volatile Entry previous;

    SwappableKeyManager(TlsMaterial material) {
        current = new Entry(0, material);
        previous = current;
    }

    synchronized void replace(TlsMaterial material) {
        previous = current;
        current = new Entry(previous.generation() + 1, material);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        return find(alias).map(TlsMaterial::key).orElse(null);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return find(alias).map(found -> found.chain().toArray(X509Certificate[]::new)).orElse(null);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return choose(keyTypes);
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal[] issuers, Socket socket) {
        return choose(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal[] issuers, SSLEngine engine) {
        return choose(keyType);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return choose(keyType);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return Stream.ofNullable(choose(keyType)).toArray(String[]::new);
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return getClientAliases(keyType, issuers);
    }

    /// Ignores the issuers that the peer accepts. A foreign certificate then fails the handshake
    /// with its cause, instead of being withheld silently.
    private @Nullable String choose(String... keyTypes) {
        var entry = current;
        var key = entry.material().key();
        return key != null && List.of(keyTypes).contains(key.getAlgorithm()) ? entry.alias() : null;
    }

    private Optional<TlsMaterial> find(String alias) {
        return Stream.of(current, previous)
                .filter(entry -> entry.alias().equals(alias))
                .map(Entry::material)
                .findFirst();
    }
}
