// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.ChannelCredentials;
import io.grpc.LoadBalancerRegistry;
import io.grpc.internal.PickFirstLoadBalancerProvider;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Pattern;

/// A node's address in the form `HOST:PORT`, with an IPv6 host in brackets.
///
/// The host may be any name that the system can resolve. This includes names with underscores,
/// which URIs do not allow but Docker Compose files and machine names use.
///
/// @param host a host name or IP address, without brackets
/// @param port the port, at most 65535
public record NodeAddress(String host, int port) {

    private static final Pattern PATTERN =
            Pattern.compile(
                    "(?:\\[([0-9a-fA-F:.]+(?:%[\\w.-]+)?)]|([^\\s:,/\\[\\]]+)):([0-9]{1,5})");

    private static final int MAX_PORT = 65_535;

    /// Parses `HOST:PORT` or `[IPV6]:PORT`.
    ///
    /// @throws IllegalArgumentException if the text is not such an address; the message starts with
    ///   the quoted text
    public static NodeAddress parse(String text) {
        var matcher = PATTERN.matcher(text);
        if (!matcher.matches() || Integer.parseInt(matcher.group(3)) > MAX_PORT) {
            int schemeEnd = text.indexOf("://");
            var remedy = schemeEnd < 0 ? "" : "; remove '" + text.substring(0, schemeEnd) + "://'";
            throw new IllegalArgumentException("'" + text + "' is not HOST:PORT" + remedy);
        }
        var host = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
        return new NodeAddress(host, Integer.parseInt(matcher.group(3)));
    }

    /// Returns a builder for a channel that resolves the host again whenever a connection closes or
    /// fails, so that it finds a node that restarts with a different IP address.
    public NettyChannelBuilder channelBuilder(ChannelCredentials credentials) {
        NodeNameResolverProvider.register();
        DefaultLoadBalancer.register();
        try {
            var target = new URI(NodeNameResolverProvider.SCHEME, "", "/" + this, null);
            var builder = NettyChannelBuilder.forTarget(target.toString(), credentials);
            // With tracing, gRPC searches the class path for OpenCensus whenever it builds a
            // channel. That pins a virtual thread, and can deadlock a JVM with few carrier threads.
            InternalNettyChannelBuilder.setTracingEnabled(builder, false);
            return builder;
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(
                    "'" + this + "' is not a valid connection target", e);
        }
    }

    /// gRPC finds its default load balancer through a service file that two of its jars contain. A
    /// shaded jar keeps only one of them, unless it is configured to merge them. This is a separate
    /// class so that parsing an address does not load gRPC.
    private static final class DefaultLoadBalancer {
        static void register() {
            var registry = LoadBalancerRegistry.getDefaultRegistry();
            if (registry.getProvider("pick_first") == null) {
                registry.register(new PickFirstLoadBalancerProvider());
            }
        }
    }

    /// Returns the address in the format that [#parse] accepts.
    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
