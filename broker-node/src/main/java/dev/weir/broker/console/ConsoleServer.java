// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.ForwardingHeaders;
import dev.weir.broker.resend.RecordResender;
import dev.weir.broker.security.Principal;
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
import java.util.regex.Pattern;

/// An HTTP server of the console:
///
/// ```
/// GET  /                            the pages
/// POST /weir.v1.SERVICE/METHOD      a call of the API, JSON both ways
/// POST /resend                      one step of copying matching records to another topic
/// GET  /events                      what changes, as server-sent events
/// GET  /schemas/ID                  a schema of the registry that the node knows
/// ```
///
/// **Threading:** a virtual thread a request. Calls and streams are bounded; at the bound new ones
/// are refused.
public final class ConsoleServer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

    /// This door's name.
    private static final String PROTOCOL = "console";

    private static final int BACKLOG = 64;

    private static final int MAX_STREAMS = 128;

    /// Nothing is loaded from elsewhere, nothing runs that is not a file of ours, and nobody puts
    /// the pages into a frame.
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
    private final RecordResender resender;

    /// What the door stands on.
    ///
    /// @param services whose calls it carries
    /// @param channel to these services, in this process
    /// @param client reads records for those who watch them come
    /// @param metadata tells of changes
    /// @param state says whether calls are taken
    /// @param schemaRegistry where schemas of records are; null: nowhere
    public record Dependencies(
            List<ServerServiceDefinition> services,
            Channel channel,
            WeirClient client,
            MetadataSource metadata,
            NodeReadiness state,
            @Nullable Secret<URI> schemaRegistry) {}

    /// Serves from now on.
    ///
    /// @param originValidator decides which requests of browsers are accepted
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
        this.resender = new RecordResender(dependencies.client);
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

    /// Where it listens.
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
            // Whoever asked does not wait for the answer.
            LOG.debug("a browser has gone: {}", disconnected.getMessage());
        } catch (RuntimeException failure) {
            LOG.warn("the console did not answer {}", exchange.getRequestURI(), failure);
        }
    }

    private static void addSecurityHeaders(Headers headers) {
        headers.set("Content-Security-Policy", CONTENT_POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        // A new version of the node has new pages: a browser asks each time, and is told quickly.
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
                ConsoleResponse.text(405, "GET, HEAD and POST only").send(exchange);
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
            calls.serve(exchange, body -> ResendHandler.handle(resender, body));
            return;
        }
        var host = exchange.getRemoteAddress().getAddress().getHostAddress();
        var callerHeaders =
                ForwardingHeaders.interceptor(
                        Principal.ANONYMOUS, PROTOCOL, host.replaceFirst("%.*", ""));
        var channel = ClientInterceptors.intercept(dependencies.channel, callerHeaders);
        calls.serve(exchange, body -> bridge.call(method, body, channel));
    }

    private void streamEvents(HttpExchange exchange) throws IOException {
        if (!streams.tryAcquire()) {
            ConsoleResponse.of(overloaded("too many pages are open; close some")).send(exchange);
            return;
        }
        try {
            new ConsoleEventStream(dependencies, exchange).run();
        } finally {
            streams.release();
        }
    }

    private static ApiError overloaded(String message) {
        return ApiError.of(ErrorReason.NODE_OVERLOADED, message);
    }
}
