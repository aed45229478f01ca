// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A WebDriver BiDi connection to one window. Classic WebDriver cannot read Firefox's log, or make
/// its viewport as narrow as a phone. The connection ends with its `HttpClient`. Not thread-safe.
final class BidiConnection {

    private final BlockingQueue<String> log = new LinkedBlockingQueue<>();
    private final String window;
    private final WebSocket socket;
    private volatile CompletableFuture<JsonObject> response = new CompletableFuture<>();
    private int nextId;

    /// @param window the WebDriver handle of the window
    BidiConnection(HttpClient http, String address, String window) {
        this.window = window;
        this.socket =
                http.newWebSocketBuilder().buildAsync(URI.create(address), new Receiver()).join();
        send("session.subscribe", "{'events': ['log.entryAdded']}");
    }

    void setViewport(int width, int height) {
        send(
                "browsingContext.setViewport",
                "{'context': '%s', 'viewport': {'width': %d, 'height': %d}}"
                        .formatted(window, width, height));
    }

    /// Returns the messages since the previous call. As in Chromium's log, those of uncaught
    /// exceptions contain "Uncaught".
    List<String> takeLog() {
        var lines = new ArrayList<String>();
        log.drainTo(lines);
        return lines;
    }

    private void send(String method, String parameters) {
        var command = "{'id': %d, 'method': '%s', 'params': %s}";
        response = new CompletableFuture<>();
        socket.sendText(command.formatted(nextId++, method, parameters).replace('\'', '"'), true)
                .join();
        var result = response.orTimeout(2, TimeUnit.MINUTES).join();
        assertThat(result.get("type").getAsString()).as("%s", result).isEqualTo("success");
    }

    private final class Receiver implements WebSocket.Listener {
        private final StringBuilder text = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket source, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
                receive(JsonParser.parseString(text.toString()).getAsJsonObject());
                text.setLength(0);
            }
            return WebSocket.Listener.super.onText(source, part, isLast);
        }

        private void receive(JsonObject message) {
            if (!message.get("type").getAsString().equals("event")) {
                response.complete(message);
                return;
            }
            var entry = message.getAsJsonObject("params");
            boolean isException = entry.get("type").getAsString().equals("javascript");
            log.add((isException ? "Uncaught " : "") + entry.get("text"));
        }
    }
}
