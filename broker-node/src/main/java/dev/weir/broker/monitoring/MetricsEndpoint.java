// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.monitoring;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.broker.foundation.metrics.NodeMetrics;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/// The HTTP handler for monitoring. `GET /metrics` returns the node's metrics in the Prometheus
/// text format, and `GET /health` returns 200 if the node serves requests and 503 if not. `GET
/// /health/NAME` does the same for each [NodeProbes.Probe]. `HEAD` returns the status alone.
///
/// Thread-safe. At most two scrapes are rendered at a time, and further ones block.
public final class MetricsEndpoint implements HttpHandler {

    private static final int MAX_CONCURRENT_SCRAPES = 2;

    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private final NodeMetrics metrics;
    private final NodeProbes probes;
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

    public MetricsEndpoint(NodeMetrics metrics, NodeProbes probes, Gate gate) {
        this.metrics = metrics;
        this.probes = probes;
        this.gate = gate;
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            if (!exchange.getRequestMethod().equals("GET") && !isHead(exchange)) {
                exchange.getResponseHeaders().set("Allow", "GET, HEAD");
                send(exchange, 405, "only GET and HEAD are supported\n");
                return;
            }
            switch (exchange.getRequestURI().getPath()) {
                case "/metrics" -> scrape(exchange);
                case "/health" -> {
                    boolean isReady = probes.isServing();
                    send(exchange, isReady ? 200 : 503, isReady ? "ready\n" : "not ready\n");
                }
                case "/health/startup" -> probe(exchange, NodeProbes.Probe.STARTUP);
                case "/health/liveness" -> probe(exchange, NodeProbes.Probe.LIVENESS);
                case "/health/readiness" -> probe(exchange, NodeProbes.Probe.READINESS);
                default ->
                        send(
                                exchange,
                                404,
                                "not found; use /metrics, /health, or"
                                        + " /health/{startup,liveness,readiness}\n");
            }
        }
    }

    private void probe(HttpExchange exchange, NodeProbes.Probe probe) throws IOException {
        var failure = probes.failure(probe);
        send(exchange, failure.isEmpty() ? 200 : 503, failure.orElse("ok") + "\n");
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

    private static boolean isHead(HttpExchange exchange) {
        return exchange.getRequestMethod().equals("HEAD");
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        var bytes = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", TEXT);
        if (isHead(exchange)) {
            exchange.sendResponseHeaders(status, -1);
            return;
        }
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }
}
