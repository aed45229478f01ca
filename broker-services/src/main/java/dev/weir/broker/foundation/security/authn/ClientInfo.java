// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;

import org.jspecify.annotations.Nullable;

import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import javax.net.ssl.SSLSession;

/// The facts about a client's connection that authentication depends on.
///
/// @param protocol the protocol's name in the audit log, such as `grpc`
/// @param remote the client's address, or null if the transport has none
/// @param certificate the certificate that the TLS handshake verified, if any
/// @param isEncrypted whether the client uses TLS, either to this node or to a proxy in front of
///   it. Passwords and tokens are allowed only if it does.
/// @param isOpen returns whether the connection is still open; may be called on any thread
/// @param forwardedClient the unverified key of the client behind an HTTP proxy, or empty
public record ClientInfo(
        String protocol,
        @Nullable SocketAddress remote,
        @Nullable X509Certificate certificate,
        boolean isEncrypted,
        BooleanSupplier isOpen,
        String forwardedClient) {

    /// Describes a connection without a forwarded client.
    public ClientInfo(
            String protocol,
            @Nullable SocketAddress remote,
            @Nullable X509Certificate certificate,
            boolean isEncrypted,
            BooleanSupplier isOpen) {
        this(protocol, remote, certificate, isEncrypted, isOpen, "");
    }

    /// Describes one request of this connection.
    ///
    /// @param client see [dev.weir.broker.foundation.security.ClientAddress#forwardedClient]
    public ClientInfo forwardedFor(String client) {
        return new ClientInfo(protocol, remote, certificate, isEncrypted, isOpen, client);
    }

    /// Describes a connection.
    ///
    /// @param session its TLS session, or null if it is plaintext
    public static ClientInfo of(
            String protocol,
            @Nullable SocketAddress remote,
            @Nullable SSLSession session,
            BooleanSupplier isOpen) {
        var certificate =
                session == null ? null : CertificateIdentity.peerCertificate(session).orElse(null);
        return new ClientInfo(protocol, remote, certificate, session != null, isOpen);
    }

    /// Returns a check of credentials that is skipped if the connection closes before it starts.
    Supplier<LoginResult> unlessClosed(Supplier<LoginResult> check) {
        return () ->
                isOpen.getAsBoolean()
                        ? check.get()
                        : new LoginResult.Rejected(LoginFailure.CONNECTION_CLOSED);
    }

    /// Returns the IP address as text, or an empty string if there is none.
    String host() {
        return RequestContext.ofConnection(
                        Principal.ANONYMOUS, protocol, remote, RequestContext.Source.CLIENT)
                .host();
    }

    /// Returns the key under which failed logins are counted: the IPv4 address, or the /64 network
    /// of an IPv6 address, all of which one host can use.
    String network() {
        if (remote instanceof InetSocketAddress socket
                && socket.getAddress() instanceof Inet6Address address) {
            return HexFormat.of().formatHex(address.getAddress(), 0, 8);
        }
        return host();
    }
}
