// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.broker.config.TextEscaper;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Builds a JSON object for the CLI's machine-readable output. The object is written on one line,
/// with keys in insertion order.
final class JsonBuilder {

    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    private JsonBuilder() {}

    static JsonBuilder object() {
        return new JsonBuilder();
    }

    /// Adds a field whose value is a string, a number, a boolean, a [JsonBuilder], a list of these,
    /// or null.
    JsonBuilder put(String name, @Nullable Object value) {
        fields.put(name, value);
        return this;
    }

    /// Returns the object as one line of JSON.
    @Override
    public String toString() {
        var out = new StringBuilder();
        write(out, this);
        return out.toString();
    }

    private static void write(StringBuilder out, @Nullable Object value) {
        switch (value) {
            case null -> out.append("null");
            case JsonBuilder json -> writeObject(out, json);
            case List<?> list -> writeArray(out, list);
            case Boolean flag -> out.append(flag.booleanValue());
            case Double number -> out.append(number(number));
            case Number number -> out.append(number);
            default -> string(out, value.toString());
        }
    }

    private static void writeObject(StringBuilder out, JsonBuilder json) {
        out.append('{');
        var separator = "";
        for (var field : json.fields.entrySet()) {
            out.append(separator);
            string(out, field.getKey());
            out.append(':');
            write(out, field.getValue());
            separator = ",";
        }
        out.append('}');
    }

    private static void writeArray(StringBuilder out, List<?> list) {
        out.append('[');
        var separator = "";
        for (var item : list) {
            out.append(separator);
            write(out, item);
            separator = ",";
        }
        out.append(']');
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

    private static void string(StringBuilder out, String text) {
        out.append('"').append(TextEscaper.json(text)).append('"');
    }
}
