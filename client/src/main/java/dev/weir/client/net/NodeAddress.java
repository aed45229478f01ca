// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.ChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Pattern;

/// Where a node listens, as people write it: `HOST:PORT`, an IPv6 host in brackets.
///
/// A host is whatever the system resolves. URLs are narrower: in them a host has no underscore,
/// though compose files and machines' own names do.
///
/// @param host name or address, without brackets
/// @param port up to 65535
public record NodeAddress(String host, int port) {

    private static final Pattern PATTERN =
            Pattern.compile(
                    "(?:\\[([0-9a-fA-F:.]+(?:%[\\w.-]+)?)]|([^\\s:,/\\[\\]]+)):([0-9]{1,5})");

    private static final int MAX_PORT = 65_535;

    /// Reads an address.
    ///
    /// @throws IllegalArgumentException it is none; the message begins with the text
    public static NodeAddress parse(String text) {
        var matcher = PATTERN.matcher(text);
        if (!matcher.matches() || Integer.parseInt(matcher.group(3)) > MAX_PORT) {
            throw new IllegalArgumentException("'" + text + "' is not HOST:PORT");
        }
        var host = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
        return new NodeAddress(host, Integer.parseInt(matcher.group(3)));
    }

    /// Begins a channel that looks the host up again whenever a connection ends or fails, so that a
    /// node which comes back at another IP address is found.
    public NettyChannelBuilder channelBuilder(ChannelCredentials credentials) {
        NodeNameResolverProvider.register();
        try {
            var target = new URI(NodeNameResolverProvider.SCHEME, "", "/" + this, null);
            return NettyChannelBuilder.forTarget(target.toString(), credentials);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("'" + this + "' cannot be connected to", e);
        }
    }

    /// As [#parse] reads it.
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
