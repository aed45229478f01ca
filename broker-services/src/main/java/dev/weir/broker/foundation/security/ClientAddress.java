// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HexFormat;
import java.util.List;

/// Determines the address of a client that may be behind a proxy. There are two sources:
///
/// - The PROXY protocol is accepted only from trusted proxies, so its address replaces that of the
///   socket for every purpose.
/// - Anyone can send `X-Forwarded-For`. It only divides what a connection's address may use, and
///   must never affect permissions, the audit log or the limits of that address.
///
/// Thread-safe.
public final class ClientAddress {

    /// The header in which an HTTP proxy names its client.
    public static final String FORWARDED_FOR = "x-forwarded-for";

    private static final AttributeKey<InetSocketAddress> PROXIED =
            AttributeKey.valueOf("weir-proxied-address");
    private static final int IPV6_NETWORK_BYTES = 8;

    private ClientAddress() {}

    /// Returns the address that a trusted proxy has reported, or else that of the socket's peer.
    public static SocketAddress of(Channel connection) {
        // Reading the attribute would create it.
        var proxied = connection.hasAttr(PROXIED) ? connection.attr(PROXIED).get() : null;
        return proxied == null ? connection.remoteAddress() : proxied;
    }

    /// Records the address that a trusted proxy has reported, before any limit counts the
    /// connection.
    public static void set(Channel connection, InetSocketAddress client) {
        connection.attr(PROXIED).set(client);
    }

    /// Returns a key for the IPv4 address or IPv6 /64 network of a request's *forwarded client*, or
    /// an empty string if it names none. Only the last entry counts, because a proxy appends to
    /// what its client has sent.
    ///
    /// @param headers the values of [#FORWARDED_FOR], in the order of the request
    public static String forwardedClient(@Nullable List<String> headers) {
        if (headers == null || headers.isEmpty()) {
            return "";
        }
        var entries = headers.getLast();
        var host = withoutPort(entries.substring(entries.lastIndexOf(',') + 1).strip());
        // Parsing a zone, which follows a percent sign, can throw an exception.
        var address =
                host.contains("%") ? null : NetUtil.createInetAddressFromIpAddressString(host);
        if (address == null) {
            return "";
        }
        var bytes = address.getAddress();
        return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, IPV6_NETWORK_BYTES));
    }

    private static String withoutPort(String entry) {
        int colon = entry.lastIndexOf(':');
        boolean hasPort =
                colon > 0 && (entry.indexOf(':') == colon || entry.charAt(colon - 1) == ']');
        return hasPort ? entry.substring(0, colon) : entry;
    }
}
