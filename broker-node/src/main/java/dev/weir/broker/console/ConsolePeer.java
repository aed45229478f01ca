// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.ClientAddress;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.function.BooleanSupplier;

/// The address and certificate of a client of the web console. No other class reads them from an
/// HTTP request. Any client can send `X-Forwarded-For`, so it only orders the logins of an address.
///
/// @param certificate the client certificate that the TLS handshake verified, if any
record ConsolePeer(
        InetSocketAddress address,
        @Nullable X509Certificate certificate,
        BooleanSupplier isOpen,
        String forwardedClient) {

    static ConsolePeer of(HttpExchange exchange) {
        var session = HttpListener.sessionOf(exchange);
        return new ConsolePeer(
                exchange.getRemoteAddress(),
                session == null ? null : CertificateIdentity.peerCertificate(session).orElse(null),
                HttpListener.isOpen(exchange),
                ClientAddress.forwardedClient(
                        exchange.getRequestHeaders().get(ClientAddress.FORWARDED_FOR)));
    }
}
