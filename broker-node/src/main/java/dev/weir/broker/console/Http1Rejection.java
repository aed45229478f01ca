// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.net.ProtocolDetector;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

import java.io.IOException;
import java.util.concurrent.Semaphore;

/// Responds with an error to HTTP/1 connections at the client port that cannot be given the
/// console. It first reads the request's headers, because a gRPC call that a proxy has forwarded
/// needs [another response][GrpcOverHttp1] than a browser. Thread-safe.
public final class Http1Rejection implements ProtocolDetector.AlternateProtocol {

    /// Bounds the memory for incomplete headers. Further connections get the browser's response.
    private static final int MAX_READING_CONNECTIONS = 128;

    private final Semaphore readers = new Semaphore(MAX_READING_CONNECTIONS);
    private final ConnectionRefusals refusals;
    private final String message;

    /// @param message the text that a browser shows
    Http1Rejection(ConnectionRefusals refusals, String message) {
        this.refusals = refusals;
        this.message = message;
    }

    /// Returns the HTTP/1 protocol of a client port that does not serve the console.
    public static Http1Rejection withoutConsole(ConnectionRefusals refusals) {
        return new Http1Rejection(
                refusals,
                "This port does not serve HTTP/1: use console.address for the console, and"
                        + " metrics.address for metrics and probes");
    }

    @Override
    public boolean matches(int firstBytes) {
        return BrowserProtocol.isHttp1(firstBytes);
    }

    @Override
    public ChannelHandler handler(Channel connection) {
        return new BrowserConnection(connection, refusals, this::reject);
    }

    private void reject(BrowserConnection connection) throws IOException {
        if (readers.tryAcquire()) {
            try {
                var _ = connection.nextRequest();
            } finally {
                readers.release();
            }
        }
        connection.reject(400, message);
    }
}
