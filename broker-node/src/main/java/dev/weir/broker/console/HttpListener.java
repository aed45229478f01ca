// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpHandler;

import java.net.InetSocketAddress;

/// The port of the console or of the metrics. It runs each request on a virtual thread.
public interface HttpListener extends AutoCloseable {
    /// The maximum number of connections.
    int MAX_CONNECTIONS = 1_024;

    /// Opens a listener.
    @FunctionalInterface
    interface Factory {
        /// Binds the address and starts serving.
        ///
        /// @throws java.io.UncheckedIOException if the address cannot be bound
        HttpListener open(InetSocketAddress address, HttpHandler handler);
    }

    /// Closes the port and its connections, and interrupts the requests in progress.
    @Override
    void close();
}
