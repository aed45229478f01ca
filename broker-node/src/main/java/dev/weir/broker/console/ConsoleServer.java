// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.broker.catalog.MetadataReadService;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.security.Authenticator;
import dev.weir.broker.security.RequestContext;
import dev.weir.client.WeirClient;
import dev.weir.metadata.config.Secret;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.regex.Pattern;

/// The HTTP server of the web console. It serves the static pages, the gRPC API as JSON, and
/// server-sent events.
///
/// ```
/// GET  /                            the static pages
/// POST /weir.v1.SERVICE/METHOD      a unary API call, with JSON request and response
/// POST /resend                      one step of copying matching records to another topic
/// GET  /events                      metadata changes and new records, as server-sent events
/// GET  /schemas/ID                  a schema from the configured schema registry
/// ```
///
/// Each request runs on its own virtual thread. The numbers of concurrent calls and streams are
/// limited, and requests beyond the limits are rejected.
public final class ConsoleServer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

    /// The protocol name in the request context of console calls.
    private static final String PROTOCOL = "console";

    private static final int BACKLOG = 64;

    private static final int MAX_STREAMS = 128;

    /// Allows only the console's own resources and scripts, and forbids framing.
    private static final String CONTENT_POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none';"
                    + " frame-ancestors 'none'";

    private static final Pattern SCHEMA_PATH = Pattern.compile("/schemas/\\d{1,10}");

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final HttpCallLimiter calls = new HttpCallLimiter();
    private final Semaphore streams = new Semaphore(MAX_STREAMS);
    private final OriginValidator originValidator;
    private final Dependencies dependencies;
    private final StaticFileHandler staticFiles = new StaticFileHandler();
    private final JsonGrpcBridge bridge;
    private final SchemaRegistryClient schemas;
    private final ResendHandler resender;

    /// The node components that the console uses.
    ///
    /// @param services the services to expose as JSON
    /// @param channel an in-process channel to those services
    /// @param clients creates an in-process client that tails or resends records for one caller
    /// @param metadata the source of change notifications
    /// @param state determines whether calls are accepted
    /// @param schemaRegistry the schema registry's URL, or null if there is none
    public record Dependencies(
            List<ServerServiceDefinition> services,
            Channel channel,
            Function<RequestContext, WeirClient> clients,
            MetadataReadService metadata,
            NodeReadiness state,
            Authenticator authenticator,
            @Nullable Secret<URI> schemaRegistry) {}

    /// Binds the address and starts serving.
    ///
    /// @param originValidator decides which browser requests are accepted
    /// @throws UncheckedIOException if the address cannot be bound
    public ConsoleServer(
            InetSocketAddress address, OriginValidator originValidator, Dependencies dependencies) {
        this.originValidator = originValidator;
        this.dependencies = dependencies;
        this.bridge = new JsonGrpcBridge(dependencies.services);
        this.schemas =
                new SchemaRegistryClient(
                        dependencies.schemaRegistry == null
                                ? null
                                : dependencies.schemaRegistry.reveal());
        this.resender = new ResendHandler(dependencies.clients);
        try {
            server = HttpServer.create(address, BACKLOG);
        } catch (IOException e) {
            threads.shutdown();
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        server.start();
    }

    /// Returns the bound address.
    public InetSocketAddress address() {
        return server.getAddress();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        resender.close();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            addSecurityHeaders(exchange.getResponseHeaders());
            route(exchange);
        } catch (IOException disconnected) {
            // The client closed the connection before the response was sent.
            LOG.debug("A console client disconnected: {}", disconnected.getMessage());
        } catch (RuntimeException failure) {
            LOG.warn(
                    "The console failed to handle the request for {}",
                    exchange.getRequestURI(),
                    failure);
        }
    }

    private static void addSecurityHeaders(Headers headers) {
        headers.set("Content-Security-Policy", CONTENT_POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        // Pages change with the node's version, so browsers must revalidate them. The ETag makes
        // that cheap.
        headers.set("Cache-Control", "no-cache");
    }

    private void route(HttpExchange exchange) throws IOException {
        var path = exchange.getRequestURI().getPath();
        var headers = exchange.getRequestHeaders();
        boolean isQuery = path.equals("/events") || SCHEMA_PATH.matcher(path).matches();
        var rejection =
                exchange.getRequestMethod().equals("POST")
                        ? originValidator.checkCall(headers)
                        : isQuery
                                ? originValidator.checkQuery(headers)
                                : originValidator.checkPage(headers);
        if (rejection.isPresent()) {
            ConsoleResponse.error(Status.Code.PERMISSION_DENIED, "", rejection.get())
                    .send(exchange);
            return;
        }
        switch (exchange.getRequestMethod()) {
            case "GET", "HEAD" -> {
                if (!isQuery) {
                    exchange.getResponseHeaders().set("Set-Cookie", OriginValidator.SET_COOKIE);
                    staticFiles.serve(exchange, path);
                } else if (path.equals("/events")) {
                    streamEvents(exchange);
                } else {
                    schemas.find(path.substring(path.lastIndexOf('/') + 1)).send(exchange);
                }
            }
            case "POST" -> call(exchange, path.substring(1));
            default -> {
                exchange.getResponseHeaders().set("Allow", "GET, HEAD, POST");
                ConsoleResponse.text(405, "method not allowed; use GET, HEAD or POST")
                        .send(exchange);
            }
        }
    }

    private void call(HttpExchange exchange, String method) throws IOException {
        var rejection = dependencies.state.rejection();
        if (rejection.isPresent()) {
            ConsoleResponse.of(rejection.get()).send(exchange);
            return;
        }
        if (method.equals("resend")) {
            calls.serve(exchange, body -> resender.handle(caller(exchange), body));
            return;
        }
        var callerHeaders = ContextHeader.interceptor(caller(exchange));
        var channel = ClientInterceptors.intercept(dependencies.channel, callerHeaders);
        calls.serve(exchange, body -> bridge.call(method, body, channel));
    }

    private RequestContext caller(HttpExchange exchange) {
        return RequestContext.ofConnection(
                dependencies.authenticator.authenticate(exchange.getRemoteAddress()),
                PROTOCOL,
                exchange.getRemoteAddress(),
                RequestContext.Source.CLIENT);
    }

    private void streamEvents(HttpExchange exchange) throws IOException {
        if (!streams.tryAcquire()) {
            ConsoleResponse.of(
                            overloaded(
                                    "too many console pages are open on this node (the limit is "
                                            + MAX_STREAMS
                                            + "); close some"))
                    .send(exchange);
            return;
        }
        try {
            new ConsoleEventStream(dependencies, exchange, caller(exchange)).run();
        } finally {
            streams.release();
        }
    }

    private static ApiError overloaded(String message) {
        return ApiError.of(ErrorReason.NODE_OVERLOADED, message);
    }
}
