// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// An HTTP server for monitoring. `GET /metrics` returns the node's metrics in the Prometheus text
/// format, and `GET /health` returns 200 if the node is ready and 503 if not.
///
/// Each request runs on its own virtual thread, so that slow clients do not block others. At most
/// two scrapes are rendered at a time.
public final class MetricsEndpoint implements AutoCloseable {

    private static final int MAX_CONCURRENT_SCRAPES = 2;
    private static final int BACKLOG = 16;
    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Semaphore scrapes = new Semaphore(MAX_CONCURRENT_SCRAPES);
    private final Function<Headers, Optional<String>> requestValidator;

    /// Binds the address and starts serving.
    ///
    /// @param ready whether the node is ready to serve clients
    /// @param requestValidator returns the reason to reject a request for `/metrics`, or empty to
    ///   serve it
    /// @throws UncheckedIOException if the address cannot be bound
    public MetricsEndpoint(
            InetSocketAddress address,
            NodeMetrics metrics,
            BooleanSupplier ready,
            Function<Headers, Optional<String>> requestValidator) {
        this.requestValidator = requestValidator;
        try {
            server = HttpServer.create(address, BACKLOG);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", exchange -> handle(exchange, metrics, ready));
        server.start();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void handle(HttpExchange exchange, NodeMetrics metrics, BooleanSupplier ready)
            throws IOException {
        try (exchange) {
            if (!exchange.getRequestMethod().equals("GET")) {
                send(exchange, 405, "only GET is supported\n");
                return;
            }
            switch (exchange.getRequestURI().getPath()) {
                case "/metrics" -> scrape(exchange, metrics);
                case "/health" -> {
                    boolean isReady = ready.getAsBoolean();
                    send(exchange, isReady ? 200 : 503, isReady ? "ready\n" : "not ready\n");
                }
                default -> send(exchange, 404, "not found; use /metrics or /health\n");
            }
        }
    }

    private void scrape(HttpExchange exchange, NodeMetrics metrics) throws IOException {
        var reason = requestValidator.apply(exchange.getRequestHeaders());
        if (reason.isPresent()) {
            send(exchange, 403, reason.get() + "\n");
            return;
        }
        String text;
        scrapes.acquireUninterruptibly();
        try {
            text = metrics.scrape();
        } finally {
            scrapes.release();
        }
        send(exchange, 200, text);
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", TEXT);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }
}
