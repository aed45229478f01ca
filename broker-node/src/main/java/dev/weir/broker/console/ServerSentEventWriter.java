// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.time.Clock;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/// Writes server-sent events to an HTTP response. Not thread-safe.
final class ServerSentEventWriter {

    /// Tells the browser to reconnect after one second.
    private static final String RETRY = "retry: 1000\n\n";

    private final HttpExchange exchange;
    private long lastWriteMs;
    private boolean hasStarted;

    ServerSentEventWriter(HttpExchange exchange) {
        this.exchange = exchange;
    }

    void start() throws IOException {
        var headers = exchange.getResponseHeaders();
        headers.set("Content-Type", "text/event-stream; charset=utf-8");
        headers.set("Cache-Control", "no-store");
        // Otherwise nginx buffers the events.
        headers.set("X-Accel-Buffering", "no");
        exchange.sendResponseHeaders(200, 0);
        hasStarted = true;
        write(RETRY);
    }

    boolean hasStarted() {
        return hasStarted;
    }

    /// Sends one event.
    ///
    /// @param id the position at which the browser resumes after reconnecting; empty keeps the
    ///   previous one
    /// @param json must not contain line breaks
    void send(String name, String id, String json) throws IOException {
        write(
                (id.isEmpty() ? "" : "id: " + id + "\n")
                        + "event: "
                        + name
                        + "\ndata: "
                        + json
                        + "\n\n");
    }

    /// Sends a keep-alive comment if nothing has been written for `intervalMs`.
    void sendKeepAlive(long intervalMs) throws IOException {
        if (Clock.SYSTEM.monotonicMs() - lastWriteMs >= intervalMs) {
            write(":\n\n");
        }
    }

    private void write(String text) throws IOException {
        var body = exchange.getResponseBody();
        body.write(text.getBytes(StandardCharsets.UTF_8));
        body.flush();
        lastWriteMs = Clock.SYSTEM.monotonicMs();
    }
}
