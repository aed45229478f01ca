// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/// The HTTP handler for monitoring. `GET /metrics` returns the node's metrics in the Prometheus
/// text format, and `GET /health` returns 200 if the node is ready and 503 if not.
///
/// Thread-safe. At most two scrapes are rendered at a time, and further ones block.
public final class MetricsEndpoint implements HttpHandler {

    private static final int MAX_CONCURRENT_SCRAPES = 2;

    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private final NodeMetrics metrics;
    private final BooleanSupplier ready;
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

    /// @param ready whether the node is ready to serve clients
    public MetricsEndpoint(NodeMetrics metrics, BooleanSupplier ready, Gate gate) {
        this.metrics = metrics;
        this.ready = ready;
        this.gate = gate;
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            if (!exchange.getRequestMethod().equals("GET")) {
                send(exchange, 405, "only GET is supported\n");
                return;
            }
            switch (exchange.getRequestURI().getPath()) {
                case "/metrics" -> scrape(exchange);
                case "/health" -> {
                    boolean isReady = ready.getAsBoolean();
                    send(exchange, isReady ? 200 : 503, isReady ? "ready\n" : "not ready\n");
                }
                default -> send(exchange, 404, "not found; use /metrics or /health\n");
            }
        }
    }

    private void scrape(HttpExchange exchange) throws IOException {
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
