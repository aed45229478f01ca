// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.security.Principal;

import java.net.InetSocketAddress;

/// The port of the console or of the metrics. It runs each request on a virtual thread.
public interface HttpListener extends AutoCloseable {
    /// The maximum number of connections. With TLS, only those that have logged in count.
    int MAX_CONNECTIONS = 1_024;

    /// The error for a request whose connection is not admitted.
    String TOO_MANY_CONNECTIONS = "the node has too many connections; retry later";

    /// Counts the connection of a request for the client that has authenticated with it. Until
    /// then, a TLS connection is closed after each response.
    ///
    /// @return false if the request must be refused, because the listener has too many connections
    static boolean admit(HttpExchange exchange, Principal client) {
        return !(exchange instanceof BrowserExchange browser) || browser.slot().admit(client);
    }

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
