// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Metadata;

/// The gRPC request header with which a consumer group member promises to send heartbeats on its
/// `Join` stream. Without it, a node expects heartbeats only after the first one, and so does not
/// notice a member that hangs before that. Nodes that accept no heartbeats ignore the header.
public final class HeartbeatHeader {

    private static final Metadata.Key<String> KEY =
            Metadata.Key.of("weir-heartbeats", Metadata.ASCII_STRING_MARSHALLER);

    private HeartbeatHeader() {}

    /// Returns new request headers that promise heartbeats.
    public static Metadata promise() {
        var headers = new Metadata();
        headers.put(KEY, "true");
        return headers;
    }

    /// Returns whether the client has promised heartbeats.
    public static boolean isPromised(Metadata requestHeaders) {
        return Boolean.parseBoolean(requestHeaders.get(KEY));
    }
}
