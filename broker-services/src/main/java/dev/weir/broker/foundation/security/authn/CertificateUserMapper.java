// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.common.security.SecurityValidator;

import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.Optional;

import javax.security.auth.x500.X500Principal;

/// Maps a client's certificate to a principal, using `ssl.principal.mapping.rules` (KIP-371). A
/// certificate that identifies a super user or a node bypasses the rules. A name that the rules
/// produce always denotes an ordinary user. Thread-safe.
public final class CertificateUserMapper {
    /// Has no rules, and names users as [CertificateIdentity] does.
    public static final CertificateUserMapper NONE = new CertificateUserMapper(null);

    private final @Nullable SslPrincipalMapper rules;

    /// @param rules in Kafka's syntax, or null for none
    public CertificateUserMapper(@Nullable String rules) {
        this.rules = rules == null ? null : SslPrincipalMapper.fromRules(rules);
    }

    /// Returns the mapper that a node's configuration defines.
    public static CertificateUserMapper of(BrokerConfig config) {
        return new CertificateUserMapper(config.find(BrokerConfigKey.SSL_PRINCIPAL_MAPPING_RULES));
    }

    /// Returns the principal of a verified certificate, or empty if no rule matches its subject or
    /// the name is reserved.
    public Optional<Principal> principalOf(X509Certificate certificate) {
        var identity = CertificateIdentity.of(certificate);
        if (rules == null
                || (identity.isPresent() && !(identity.get() instanceof Principal.User))) {
            return identity;
        }
        return map(rules, certificate.getSubjectX500Principal())
                .filter(name -> SecurityValidator.userName(name).isEmpty())
                .map(Principal.User::new);
    }

    /// Returns the cause and the remedy if `user` is a distinguished name, but a certificate with
    /// that subject would log in under another name.
    public Optional<String> findMismatch(String user) {
        X500Principal subject;
        try {
            subject = new X500Principal(user);
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
        if (rules == null) {
            return Optional.of(
                    "'"
                            + user
                            + "' is a distinguished name, but certificates are identified by their"
                            + " common name; use that as the user name, or set"
                            + " ssl.principal.mapping.rules=DEFAULT on all nodes");
        }
        return map(rules, subject)
                .filter(name -> !name.equals(user))
                .map(
                        name ->
                                "ssl.principal.mapping.rules maps the subject '%s' to the user '%s'; use that name"
                                        .formatted(user, name));
    }

    private static Optional<String> map(SslPrincipalMapper rules, X500Principal subject) {
        try {
            return Optional.of(rules.getName(subject.getName()));
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException _) {
            // No rule matches, or its replacement refers to a group that does not exist.
            return Optional.empty();
        }
    }
}
