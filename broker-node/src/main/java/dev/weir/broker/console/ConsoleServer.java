// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.client.WeirClient;
import dev.weir.time.Clock;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// The HTTP server of the web console. It serves the static pages, the gRPC API as JSON, and
/// server-sent events.
///
/// ```
/// GET  /                            the static pages; the login page without credentials
/// POST /login, /logout              starts or ends a browser's session
/// GET  /session                     the caller's name
/// POST /weir.v1.SERVICE/METHOD      a unary API call, with JSON request and response
/// POST /resend                      one step of copying matching records to another topic
/// GET  /events                      metadata changes and new records, as server-sent events
/// ```
///
/// Everything but the login page requires the credentials that [ConsoleLogin] asks for, and runs as
/// their principal.
///
/// Each request runs on its own virtual thread. The numbers of concurrent calls and streams are
/// limited, and requests beyond the limits are rejected.
public final class ConsoleServer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

    private static final int MAX_STREAMS = 128;

    /// Allows only the console's own resources and scripts, and forbids framing.
    private static final String CONTENT_POLICY =
            "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none';"
                    + " frame-ancestors 'none'";

    private static final Set<String> QUERY_PATHS = Set.of("/session", "/events");

    private final HttpListener listener;
    private final HttpCallLimiter calls = new HttpCallLimiter();
    private final SharedSlots streams = new SharedSlots(MAX_STREAMS);
    private final OriginValidator originValidator;
    private final Dependencies dependencies;
    private final ConsoleLogin login;
    private final StaticFileHandler staticFiles = new StaticFileHandler();
    private final JsonGrpcBridge bridge;
    private final ResendHandler resender;

    /// The node components that the console uses.
    ///
    /// @param services the services to expose as JSON
    /// @param channel an in-process channel to those services
    /// @param clients creates an in-process client that tails or resends records for one caller
    /// @param metadata the source of change notifications
    /// @param filterMemory is charged for the compiled filters of tails and resends
    /// @param decoders decodes the records of tails
    /// @param state determines whether calls are accepted
    public record Dependencies(
            List<ServerServiceDefinition> services,
            Channel channel,
            Function<RequestContext, WeirClient> clients,
            MetadataReadService metadata,
            MemoryBudget filterMemory,
            SchemaDecoders decoders,
            NodeReadiness state,
            ConsoleLogin login) {}

    /// Binds the address and starts serving.
    ///
    /// @param listeners decides whether TLS is used
    /// @param originValidator decides which browser requests are accepted
    /// @throws java.io.UncheckedIOException if the address cannot be bound
    public ConsoleServer(
            InetSocketAddress address,
            HttpListener.Factory listeners,
            OriginValidator originValidator,
            Dependencies dependencies) {
        this.originValidator = originValidator;
        this.dependencies = dependencies;
        this.login = dependencies.login;
        this.bridge = new JsonGrpcBridge(dependencies.services);
        this.resender =
                new ResendHandler(
                        dependencies.clients, dependencies.metadata, dependencies.filterMemory);
        listener = listeners.open(address, this::handle);
    }

    @Override
    public void close() {
        listener.close();
        resender.close();
    }

    /// Serves one request, from this server or from [ClientPortConsole].
    void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            addSecurityHeaders(exchange.getResponseHeaders());
            // The page computes ages with this time, because the browser's clock may be wrong.
            exchange.getResponseHeaders().set("Weir-Time-Ms", Long.toString(Clock.SYSTEM.wallMs()));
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

    /// `Strict-Transport-Security` is omitted: it would apply to every port of the host.
    private static void addSecurityHeaders(Headers headers) {
        headers.set("Content-Security-Policy", CONTENT_POLICY);
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        // Records must not remain in the browser's cache after a logout.
        headers.set("Cache-Control", "no-store");
    }

    private void route(HttpExchange exchange) throws IOException {
        var path = exchange.getRequestURI().getPath();
        var headers = exchange.getRequestHeaders();
        boolean isQuery = QUERY_PATHS.contains(path);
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
        try {
            switch (exchange.getRequestMethod()) {
                case "GET", "HEAD" -> {
                    if (isQuery) {
                        query(exchange, path, login.identify(exchange));
                    } else {
                        servePage(exchange, path);
                    }
                }
                case "POST" -> post(exchange, path);
                default -> {
                    exchange.getResponseHeaders().set("Allow", "GET, HEAD, POST");
                    ConsoleResponse.text(405, "method not allowed; use GET, HEAD or POST")
                            .send(exchange);
                }
            }
        } catch (ApiException e) {
            ConsoleResponse.of(e.error()).send(exchange);
        }
    }

    /// Serves the login page in place of the console, without a redirect. The browser thus keeps
    /// its URL, including a proxy's path prefix and the fragment that names the page.
    private void servePage(HttpExchange exchange, String path) throws IOException {
        exchange.getResponseHeaders().set("Set-Cookie", OriginValidator.SET_COOKIE);
        try {
            if (!StaticFileHandler.isPublic(path)) {
                var _ = login.identify(exchange);
            }
        } catch (ApiException refused) {
            if (!StaticFileHandler.isIndex(path)) {
                throw refused;
            }
            staticFiles.serveLogin(exchange);
            return;
        }
        staticFiles.serve(exchange, path);
    }

    private void query(HttpExchange exchange, String path, ConsoleCaller caller)
            throws IOException {
        if (path.equals("/session")) {
            ConsoleLogin.describe(caller).send(exchange);
        } else {
            streamEvents(exchange, caller);
        }
    }

    private void post(HttpExchange exchange, String path) throws IOException {
        // An HTML form on a foreign page can send text that looks like JSON, but not this type.
        var type = String.valueOf(exchange.getRequestHeaders().getFirst("Content-Type"));
        if (!type.replaceFirst(";.*", "").strip().equalsIgnoreCase("application/json")) {
            ConsoleResponse.text(415, "Content-Type must be application/json").send(exchange);
            return;
        }
        switch (path) {
            case "/login" -> login.signIn(exchange).send(exchange);
            case "/logout" -> login.signOut(exchange).send(exchange);
            default -> call(exchange, path.substring(1), login.identify(exchange).context());
        }
    }

    private void call(HttpExchange exchange, String method, RequestContext caller)
            throws IOException {
        var rejection = dependencies.state.rejection();
        if (rejection.isPresent()) {
            ConsoleResponse.of(rejection.get()).send(exchange);
            return;
        }
        if (method.equals("resend")) {
            calls.serve(exchange, caller.principal(), body -> resender.handle(caller, body));
            return;
        }
        var callerHeaders = ContextHeader.interceptor(caller);
        var channel = ClientInterceptors.intercept(dependencies.channel, callerHeaders);
        calls.serve(exchange, caller.principal(), body -> bridge.call(method, body, channel));
    }

    private void streamEvents(HttpExchange exchange, ConsoleCaller caller) throws IOException {
        var user = caller.context().principal();
        if (!streams.tryAcquire(user)) {
            ConsoleResponse.of(
                            overloaded(
                                    "too many console pages are open on this node (the limit is "
                                            + MAX_STREAMS
                                            + ", and at most half of that for one user); close"
                                            + " some"))
                    .send(exchange);
            return;
        }
        try {
            new ConsoleEventStream(dependencies, exchange, caller).run();
        } finally {
            streams.release(user);
        }
    }

    private static ApiError overloaded(String message) {
        return ApiError.of(ErrorReason.NODE_OVERLOADED, message);
    }
}
