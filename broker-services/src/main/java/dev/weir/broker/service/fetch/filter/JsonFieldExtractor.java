// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.List;

/// Extracts one field from a JSON text without building a tree, which would take many times the
/// memory of the text. Stateless.
final class JsonFieldExtractor {

    /// Deeper documents are treated as not JSON. This also bounds the recursion here.
    private static final int MAX_DEPTH = 255;

    private JsonFieldExtractor() {}

    /// Returns the field as text: a string without its quotes, anything else as compact JSON. Of
    /// duplicate names, the last one counts.
    ///
    /// @param path names of object members and indexes of array elements
    /// @return null if there is no such field, or `json` is not JSON
    static @Nullable String find(String json, List<String> path) {
        try (var reader = new JsonReader(new StringReader(json))) {
            reader.setStrictness(Strictness.LENIENT);
            reader.setNestingLimit(MAX_DEPTH);
            var found = find(reader, path);
            return reader.peek() == JsonToken.END_DOCUMENT ? found : null;
        } catch (IOException notJson) {
            return null;
        }
    }

    private static @Nullable String find(JsonReader reader, List<String> path) throws IOException {
        var token = reader.peek();
        if (path.isEmpty()) {
            return token == JsonToken.STRING ? reader.nextString() : compact(reader);
        }
        boolean isObject = token == JsonToken.BEGIN_OBJECT;
        if (isObject) {
            reader.beginObject();
        } else if (token == JsonToken.BEGIN_ARRAY) {
            reader.beginArray();
        } else {
            reader.skipValue();
            return null;
        }
        String found = null;
        for (int index = 0; reader.hasNext(); index++) {
            var name = isObject ? reader.nextName() : Integer.toString(index);
            if (name.equals(path.getFirst())) {
                found = find(reader, path.subList(1, path.size()));
            } else {
                reader.skipValue();
            }
        }
        if (isObject) {
            reader.endObject();
        } else {
            reader.endArray();
        }
        return found;
    }

    private static String compact(JsonReader reader) throws IOException {
        var text = new StringWriter();
        copy(reader, new JsonWriter(text));
        return text.toString();
    }

    private static void copy(JsonReader reader, JsonWriter writer) throws IOException {
        switch (reader.peek()) {
            case BEGIN_OBJECT -> {
                reader.beginObject();
                writer.beginObject();
                while (reader.hasNext()) {
                    copy(reader, writer.name(reader.nextName()));
                }
                reader.endObject();
                writer.endObject();
            }
            case BEGIN_ARRAY -> {
                reader.beginArray();
                writer.beginArray();
                while (reader.hasNext()) {
                    copy(reader, writer);
                }
                reader.endArray();
                writer.endArray();
            }
            case STRING -> writer.value(reader.nextString());
            case NUMBER -> writer.jsonValue(reader.nextString());
            case BOOLEAN -> writer.value(reader.nextBoolean());
            default -> {
                reader.nextNull();
                writer.nullValue();
            }
        }
    }
}
