// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;

import com.google.gson.stream.JsonWriter;

import dev.weir.common.text.TextEscaper;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/// Encodes each log event as one line of JSON. The object has `time`, `level`, `logger`, `thread`
/// and `message`, the event's key-value pairs under `fields`, and any stack trace as an array of
/// lines under `stack`.
final class JsonLineEncoder extends EncoderBase<ILoggingEvent> {

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        var line = new StringWriter(256);
        try (var out = new JsonWriter(line)) {
            out.beginObject();
            out.name("time").value(event.getInstant().toString());
            out.name("level").value(event.getLevel().toString());
            out.name("logger").value(String.valueOf(event.getLoggerName()));
            out.name("thread").value(String.valueOf(event.getThreadName()));
            out.name("message").value(String.valueOf(event.getFormattedMessage()));
            writeFields(out, event);
            writeStack(out, event);
            out.endObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return (TextEscaper.controlsInJson(line.toString()) + "\n").getBytes(UTF_8);
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }

    private static void writeFields(JsonWriter out, ILoggingEvent event) throws IOException {
        var pairs = event.getKeyValuePairs();
        if (pairs == null || pairs.isEmpty()) {
            return;
        }
        out.name("fields").beginObject();
        for (var pair : pairs) {
            out.name(String.valueOf(pair.key)).value(String.valueOf(pair.value));
        }
        out.endObject();
    }

    private static void writeStack(JsonWriter out, ILoggingEvent event) throws IOException {
        var lines = StackTraceLines.of(event.getThrowableProxy());
        if (lines.isEmpty()) {
            return;
        }
        out.name("stack").beginArray();
        for (var text : lines) {
            out.value(text);
        }
        out.endArray();
    }
}
