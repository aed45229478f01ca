// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.common.limits.ResourceOwner;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.FullHttpResponse;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import javax.net.ssl.SSLSession;

/// Carries the body of an HTTP request and its response, so that an application can serve both HTTP
/// versions. It is a whole connection in HTTP/1, and one stream of a connection in HTTP/2.
///
/// Thread-safe unless noted; never blocks. Results fail with a [ClosedChannelException] if the
/// client has abandoned the request, or was too slow.
public interface HttpTransport {

    /// A piece of a request's body. Every request ends with one, which may be empty.
    record Body(ByteBuffer bytes, boolean isLast) implements HttpConnection.Part {
        @Override
        public int sizeBytes() {
            return bytes.capacity();
        }
    }

    Channel channel();

    /// Returns the TLS session, or null if the connection is plaintext.
    @Nullable SSLSession session();

    /// Returns a test of whether the connection is open. It remains valid after the request.
    BooleanSupplier isOpen();

    /// Returns whether a response can no longer be sent.
    boolean isClosed();

    /// Returns the outcome of a check of the request's credentials. The caller must admit the
    /// connection in the event loop task that completes the result. Event loop only.
    <T> CompletableFuture<T> awaitLogin(CompletableFuture<T> login);

    /// Charges the memory that the transport holds only for this request to its user. Event loop
    /// only.
    ///
    /// @return false if it does not fit; the transport is then closed
    boolean tryChargeTo(ResourceOwner owner);

    /// Asks the client to use a new connection for later requests. Call it only for a request that
    /// is rejected before its body is read.
    void requestReconnect();

    /// Passes the remaining pieces of the body to `sink`, on the event loop. An exception of the
    /// sink ends the reading, and fails the result.
    CompletableFuture<Void> readBody(Consumer<Body> sink);

    /// Skips the rest of a body after an early response, because a client that cannot finish
    /// sending may lose that response. Nothing is kept, so only the time is limited.
    default CompletableFuture<Void> discardBody() {
        long deadlineNs = System.nanoTime() + HttpLimits.READ_TIMEOUT_NS;
        return readBody(
                _ -> {
                    if (System.nanoTime() - deadlineNs > 0) {
                        close();
                    }
                });
    }

    /// Sends an interim or final response. The result completes when the socket has taken it.
    CompletableFuture<Void> respond(FullHttpResponse response);

    /// Closes the HTTP/1 connection or resets the HTTP/2 stream, unless it has ended already.
    void close();
}
