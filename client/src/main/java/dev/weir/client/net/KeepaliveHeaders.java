// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Metadata;

/// The gRPC headers with which a client requests keepalive messages on a stream, and a node
/// announces them. A keepalive message is an empty response that the node sends when it has sent
/// nothing else for some time. Proxies forward it, whereas they answer HTTP/2 pings themselves.
public final class KeepaliveHeaders {

    private static final Metadata.Key<String> REQUEST =
            Metadata.Key.of("weir-keepalive", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> INTERVAL_MS =
            Metadata.Key.of("weir-keepalive-ms", Metadata.ASCII_STRING_MARSHALLER);

    private KeepaliveHeaders() {}

    /// Adds the header that requests keepalive messages.
    public static void request(Metadata requestHeaders) {
        requestHeaders.put(REQUEST, "true");
    }

    /// Returns whether the client has requested keepalive messages.
    public static boolean isRequested(Metadata requestHeaders) {
        return Boolean.parseBoolean(requestHeaders.get(REQUEST));
    }

    /// Adds the header that announces a message at least every `intervalMs` milliseconds.
    public static void announce(Metadata responseHeaders, int intervalMs) {
        responseHeaders.put(INTERVAL_MS, Integer.toString(intervalMs));
    }

    /// Returns the announced interval in milliseconds, or 0 if the header is absent or invalid.
    public static int announcedIntervalMs(Metadata responseHeaders) {
        var value = responseHeaders.get(INTERVAL_MS);
        try {
            return value == null ? 0 : Math.max(0, Integer.parseInt(value));
        } catch (NumberFormatException invalid) {
            return 0;
        }
    }
}
