// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

import javax.naming.NamingException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/// Maps between principals and the names in X.509 certificates (RFC 5280). It does not verify
/// certificates; the TLS handshake does.
///
/// | Subject alternative name | Principal |
/// |---|---|
/// | `weir://node/3` | [Principal.Node] |
/// | `weir://superuser/admin` | [Principal.SuperUser] |
/// | `weir://user/alice` | [Principal.User] |
/// | no `weir:` URI | [Principal.User], named by the subject's common name |
///
/// A certificate with several `weir:` URIs or a malformed one identifies no principal.
public final class CertificateIdentity {
    private static final String SCHEME = "weir";
    private static final int URI_NAME_TYPE = 6;

    private CertificateIdentity() {}

    /// Returns the URI that identifies `principal` in a certificate, percent-encoded to ASCII.
    public static String uriOf(Principal principal) {
        return switch (principal) {
            case Principal.Node(int nodeId) -> "weir://node/" + nodeId;
            case Principal.SuperUser(var name) -> "weir://superuser/" + encode(name);
            case Principal.User(var name) -> "weir://user/" + encode(name);
        };
    }

    /// Returns the verified certificate of a session's peer, or empty if it presented none.
    public static Optional<X509Certificate> peerCertificate(SSLSession session) {
        try {
            return Optional.of((X509Certificate) session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException _) {
            return Optional.empty();
        }
    }

    /// Returns the principal of a session's peer, or empty if it presented no certificate that
    /// identifies one.
    public static Optional<Principal> of(SSLSession session) {
        return peerCertificate(session).flatMap(CertificateIdentity::of);
    }

    /// Returns the principal that a certificate identifies, if any. It is never
    /// [Principal#ANONYMOUS].
    public static Optional<Principal> of(X509Certificate certificate) {
        try {
            var uris = weirUris(certificate);
            Optional<Principal> principal =
                    switch (uris.size()) {
                        case 0 -> commonName(certificate).map(Principal.User::new);
                        case 1 -> parse(new URI(uris.getFirst()));
                        default -> Optional.empty();
                    };
            return principal.filter(
                    found ->
                            !found.name().isEmpty()
                                    && !found.name().equalsIgnoreCase(Principal.ANONYMOUS.name()));
        } catch (CertificateParsingException | URISyntaxException | NamingException _) {
            return Optional.empty();
        }
    }

    private static String encode(String name) {
        return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static List<String> weirUris(X509Certificate certificate)
            throws CertificateParsingException {
        var names = certificate.getSubjectAlternativeNames();
        if (names == null) {
            return List.of();
        }
        return names.stream()
                .filter(name -> name.getFirst().equals(URI_NAME_TYPE))
                .map(name -> (String) name.get(1))
                .filter(uri -> uri.startsWith(SCHEME + ":"))
                .toList();
    }

    private static Optional<Principal> parse(URI uri) {
        var path = uri.getPath();
        if (uri.getAuthority() == null
                || path == null
                || path.isEmpty()
                || uri.getQuery() != null
                || uri.getFragment() != null) {
            return Optional.empty();
        }
        var name = path.substring(1);
        return switch (uri.getAuthority()) {
            case "user" -> Optional.of(new Principal.User(name));
            case "superuser" -> Optional.of(new Principal.SuperUser(name));
            case "node" ->
                    name.matches("[0-9]{1,10}") && Long.parseLong(name) <= Integer.MAX_VALUE
                            ? Optional.of(new Principal.Node(Integer.parseInt(name)))
                            : Optional.empty();
            default -> Optional.empty();
        };
    }

    /// Returns the most specific common name of the subject.
    private static Optional<String> commonName(X509Certificate certificate) throws NamingException {
        for (var rdn :
                new LdapName(certificate.getSubjectX500Principal().getName())
                        .getRdns()
                        .reversed()) {
            var attribute = rdn.toAttributes().get("CN");
            if (attribute != null && attribute.get() instanceof String name) {
                return Optional.of(name);
            }
        }
        return Optional.empty();
    }
}
