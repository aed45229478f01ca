// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;

/// Reads server-sent events as a browser does.
final class ServerSentEventReader implements AutoCloseable {

    private static final int WAIT_MS = 20_000;

    private final BufferedReader lines;
    private String lastId = "";

    /// A server-sent event.
    record Event(String name, String id, String data) {}

    ServerSentEventReader(URI address) {
        try {
            URLConnection connection = address.toURL().openConnection();
            connection.setReadTimeout(WAIT_MS);
            lines =
                    new BufferedReader(
                            new InputStreamReader(
                                    connection.getInputStream(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ServerSentEventReader(InputStream stream) {
        lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
    }

    Event next() {
        try {
            String name = "message";
            var data = new StringBuilder();
            while (true) {
                var line = lines.readLine();
                if (line == null) {
                    throw new AssertionError("the stream has ended");
                } else if (line.isEmpty() && !data.isEmpty()) {
                    return new Event(name, lastId, data.toString());
                } else if (line.startsWith("id: ")) {
                    lastId = line.substring(4);
                } else if (line.startsWith("event: ")) {
                    name = line.substring(7);
                } else if (line.startsWith("data: ")) {
                    data.append(line.substring(6));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the next event with this name, discarding other events.
    Event next(String name) {
        var event = next();
        while (!event.name.equals(name)) {
            event = next();
        }
        return event;
    }

    @Override
    public void close() {
        try {
            lines.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
