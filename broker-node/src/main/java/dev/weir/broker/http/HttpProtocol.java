// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.http;

import dev.weir.broker.foundation.limits.connection.UnauthenticatedMemory;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.net.ProtocolDetector;
import dev.weir.broker.foundation.security.ClientAddress;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpRequest;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Serves HTTP/1 on the port that Kafka and gRPC clients use, with that port's TLS configuration
/// and limits. The application is chosen for each request, because a proxy can use one connection
/// for both the schema registry and the console. Thread-safe.
///
/// @param applications the first one that accepts a request serves it
/// @param receiveBuffers is charged for input that has not reached an application yet
/// @param unauthenticated is charged instead until a request's login has succeeded
public record HttpProtocol(
        List<HttpApplication<? super HttpConnection>> applications,
        MemoryBudget receiveBuffers,
        UnauthenticatedMemory unauthenticated,
        ConnectionRefusals refusals)
        implements ProtocolDetector.AlternateProtocol {

    private static final Logger LOG = LoggerFactory.getLogger(HttpProtocol.class);

    /// The first four bytes of each HTTP method.
    private static final Set<Integer> METHODS =
            Stream.of("GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC")
                    .map(start -> ByteBuffer.wrap(start.getBytes(StandardCharsets.US_ASCII)))
                    .map(ByteBuffer::getInt)
                    .collect(Collectors.toUnmodifiableSet());

    private static final String UNKNOWN_PATH =
            "Over HTTP/1, this port serves only the schema registry, such as /subjects: use"
                + " console.address for the console, and metrics.address for metrics and probes";

    @Override
    public boolean matches(int firstBytes) {
        return METHODS.contains(firstBytes);
    }

    @Override
    public ChannelHandler handler(Channel channel) {
        var buffers = new Http1InputMemory(channel, receiveBuffers, unauthenticated);
        return new HttpConnection(channel, refusals, buffers, this::serveNext);
    }

    /// See [ClientAddress#forwardedClient].
    public static String forwardedClient(HttpRequest request) {
        return ClientAddress.forwardedClient(request.headers().getAll(ClientAddress.FORWARDED_FOR));
    }

    private void serveNext(HttpConnection connection) {
        var _ =
                connection
                        .nextRequest()
                        .thenCompose(request -> serve(connection, request))
                        .exceptionally(failure -> onFailure(connection, failure))
                        .thenAccept(
                                isReusable -> {
                                    if (isReusable) {
                                        serveNext(connection);
                                    } else {
                                        connection.close();
                                    }
                                });
    }

    /// Logs an application's failure unless the client has caused it, and returns false.
    static boolean onFailure(HttpTransport transport, Throwable failure) {
        if (!transport.isClosed() && !(failure.getCause() instanceof IOException)) {
            LOG.warn("Failed to handle an HTTP request", failure);
        }
        return false;
    }

    private CompletableFuture<Boolean> serve(HttpConnection connection, HttpRequest request) {
        for (var application : applications) {
            if (application.accepts(connection, request)) {
                return application.serve(connection, request);
            }
        }
        return connection.reject(400, UNKNOWN_PATH);
    }
}
