// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import com.google.common.io.CharStreams;
import com.google.gson.stream.JsonWriter;

import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Builds a JSON object for the CLI's machine-readable output. The object is written on one line,
/// with keys in insertion order.
public final class JsonBuilder {

    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    private JsonBuilder() {}

    public static JsonBuilder object() {
        return new JsonBuilder();
    }

    /// Adds a field whose value is a string, a number, a boolean, a [JsonBuilder], a list of these,
    /// or null.
    public JsonBuilder put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /// Returns the object as one line of JSON.
    @Override
    public String toString() {
        var text = new StringBuilder(256);
        try {
            // A StringWriter would take a lock for every token.
            writeObject(new JsonWriter(CharStreams.asWriter(text)), this);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return TextEscaper.controlsInJson(text.toString());
    }

    private static void write(JsonWriter out, @Nullable Object value) throws IOException {
        switch (value) {
            case null -> out.nullValue();
            case JsonBuilder json -> writeObject(out, json);
            case List<?> list -> writeArray(out, list);
            case Boolean flag -> out.value(flag);
            case Double number -> out.jsonValue(number(number));
            case Number number -> out.value(number);
            default -> out.value(value.toString());
        }
    }

    private static void writeObject(JsonWriter out, JsonBuilder json) throws IOException {
        out.beginObject();
        for (var field : json.fields.entrySet()) {
            write(out.name(field.getKey()), field.getValue());
        }
        out.endObject();
    }

    private static void writeArray(JsonWriter out, List<?> list) throws IOException {
        out.beginArray();
        for (var item : list) {
            write(out, item);
        }
        out.endArray();
    }

    /// Rounds to three decimals, the precision of the measurements. NaN and infinity, which JSON
    /// lacks, become null.
    private static String number(double number) {
        return Double.isFinite(number)
                ? BigDecimal.valueOf(number)
                        .setScale(3, RoundingMode.HALF_UP)
                        .stripTrailingZeros()
                        .toPlainString()
                : "null";
    }
}
