// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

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
    private final Gate gate;

    /// The response to a request that may not read the metrics.
    ///
    /// @param status the HTTP status code
    public record Refusal(int status, String message) {}

    /// Decides who may read `/metrics`.
    @FunctionalInterface
    public interface Gate {
        /// Returns the refusal, or empty to serve the request. May block and set response headers.
        Optional<Refusal> check(HttpExchange exchange);
    }

    /// Binds the address and starts serving.
    ///
    /// @param ready whether the node is ready to serve clients
    /// @param https the TLS configuration, or null to serve plain HTTP
    /// @throws UncheckedIOException if the address cannot be bound
    public MetricsEndpoint(
            InetSocketAddress address,
            @Nullable HttpsConfigurator https,
            NodeMetrics metrics,
            BooleanSupplier ready,
            Gate gate) {
        this.gate = gate;
        try {
            if (https == null) {
                server = HttpServer.create(address, BACKLOG);
            } else {
                var secure = HttpsServer.create(address, BACKLOG);
                secure.setHttpsConfigurator(https);
                server = secure;
            }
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
        var refusal = gate.check(exchange);
        if (refusal.isPresent()) {
            send(exchange, refusal.get().status(), refusal.get().message() + "\n");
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
