// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.mailbox.StreamTimer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/// Writes server-sent events. One thread.
final class ServerSentEventWriter {

    /// How long a browser waits before it comes back.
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
        // Else nginx keeps events until it has a pageful.
        headers.set("X-Accel-Buffering", "no");
        exchange.sendResponseHeaders(200, 0);
        hasStarted = true;
        write(RETRY);
    }

    boolean hasStarted() {
        return hasStarted;
    }

    /// @param id where the browser is to go on; empty: as before
    /// @param json on one line
    void send(String name, String id, String json) throws IOException {
        write(
                (id.isEmpty() ? "" : "id: " + id + "\n")
                        + "event: "
                        + name
                        + "\ndata: "
                        + json
                        + "\n\n");
    }

    /// Says that the stream is alive, if it said nothing for so long.
    void sendKeepAlive(long intervalMs) throws IOException {
        if (StreamTimer.nowMs() - lastWriteMs >= intervalMs) {
            write(":\n\n");
        }
    }

    private void write(String text) throws IOException {
        var body = exchange.getResponseBody();
        body.write(text.getBytes(StandardCharsets.UTF_8));
        body.flush();
        lastWriteMs = StreamTimer.nowMs();
    }
}
