// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import io.netty.handler.codec.http.HttpRequest;

import java.util.concurrent.CompletableFuture;

/// Serves some of the HTTP requests at the client port. Its methods run on the connection's event
/// loop, and must not block.
///
/// @param <T> the transports that the application supports
public interface HttpApplication<T extends HttpTransport> {

    /// Returns whether a request is meant for this application.
    boolean accepts(T transport, HttpRequest request);

    /// Reads the body of a request and responds to it.
    ///
    /// @return whether an HTTP/1 connection can serve another request; a failure closes it too
    CompletableFuture<Boolean> serve(T transport, HttpRequest request);
}
