// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.monitoring;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;

import dev.weir.broker.foundation.limits.NodeProbes;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.ScrapeRequest;
import dev.weir.broker.foundation.security.core.Visibility;

import io.netty.handler.codec.http.QueryStringDecoder;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Semaphore;

/// The HTTP handler for monitoring. `GET /metrics` returns the node's metrics in the Prometheus
/// text format, and `GET /health` returns 200 if the node serves requests and 503 if not. `GET
/// /health/NAME` does the same for each [NodeProbes.Probe]. `HEAD` returns the status alone.
///
/// kafka-exporter's series need `/metrics?include=kafka-exporter`. A Prometheus that also scrapes
/// the real exporter would otherwise add them to that one's.
///
/// Thread-safe. At most two scrapes are rendered at a time, and further ones block.
public final class MetricsEndpoint implements HttpHandler {

    private static final int MAX_CONCURRENT_SCRAPES = 2;

    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private static final String KAFKA_EXPORTER = "kafka-exporter";

    private final NodeMetrics metrics;
    private final NodeProbes probes;
    private final MetricsGate gate;
    private final Semaphore scrapes = new Semaphore(MAX_CONCURRENT_SCRAPES, true);
    private final UnsentResponses unsent =
            new UnsentResponses(Runtime.getRuntime().maxMemory() / 32);

    public MetricsEndpoint(NodeMetrics metrics, NodeProbes probes, MetricsGate gate) {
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
        switch (gate.check(exchange)) {
            case MetricsGate.Refusal(int status, var message) ->
                    send(exchange, status, message + "\n");
            case MetricsGate.Admitted(var visibility) -> scrape(exchange, visibility);
        }
    }

    private void scrape(HttpExchange exchange, Visibility visibility) throws IOException {
        var included =
                new QueryStringDecoder(exchange.getRequestURI())
                        .parameters()
                        .getOrDefault("include", List.of());
        if (!included.stream().allMatch(KAFKA_EXPORTER::equals)) {
            send(
                    exchange,
                    400,
                    "the only value of the parameter include is " + KAFKA_EXPORTER + "\n");
            return;
        }
        var body =
                render(
                        new ScrapeRequest(
                                visibility.topics(), visibility.groups(), !included.isEmpty()));
        unsent.add(body.length);
        try {
            send(exchange, 200, body);
        } finally {
            unsent.remove();
        }
    }

    private byte[] render(ScrapeRequest request) {
        scrapes.acquireUninterruptibly();
        try {
            return metrics.scrape(request).getBytes(StandardCharsets.UTF_8);
        } finally {
            scrapes.release();
        }
    }

    private static boolean isHead(HttpExchange exchange) {
        return exchange.getRequestMethod().equals("HEAD");
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        send(exchange, status, text.getBytes(StandardCharsets.UTF_8));
    }

    private static void send(HttpExchange exchange, int status, byte[] bytes) throws IOException {
        exchange.getResponseHeaders().set("Content-Type", TEXT);
        if (isHead(exchange)) {
            exchange.sendResponseHeaders(status, -1);
            return;
        }
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }
}
