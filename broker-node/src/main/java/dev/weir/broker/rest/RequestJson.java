// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;

import dev.weir.broker.foundation.error.MessageSanitizer;

import java.io.IOException;
import java.io.Reader;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// A JSON object of a request. Its methods throw a [RestException] for a value of the wrong type.
///
/// The members of all objects are sorted, and those that are null are dropped. A schema's
/// `metadata` and `ruleSet` are part of its identity, so their text must not depend on the client.
///
/// @param nullNames the dropped members, if this object is a request's whole body
record RequestJson(JsonObject members, Set<String> nullNames) {

    static final RequestJson EMPTY = new RequestJson(new JsonObject(), Set.of());

    private static final int MAX_DEPTH = 32;

    /// Bounds the memory of the tree. A schema is one value, because it is sent as a string.
    private static final int MAX_VALUES = 10_000;

    private static final int VALUE_OVERHEAD_BYTES = 128;

    static RequestJson parse(Reader text) {
        try (var reader = new JsonReader(text)) {
            reader.setNestingLimit(MAX_DEPTH);
            var tree = new TreeReader(reader);
            var value = tree.read();
            if (reader.peek() != JsonToken.END_DOCUMENT) {
                throw new IOException("more than one value");
            }
            return new RequestJson(of(value, "The request body").members, tree.nullNames);
        } catch (IOException _) {
            throw new RestException(
                    400,
                    "The request body is not valid JSON, or is nested more than "
                            + MAX_DEPTH
                            + " levels deep");
        }
    }

    private static RequestJson of(JsonElement value, String name) {
        if (value instanceof JsonObject object) {
            return new RequestJson(object, Set.of());
        }
        throw invalid(name, "must be a JSON object");
    }

    /// Estimates the heap of the tree without its text. For many tiny values, that is far more than
    /// the size of the request.
    long overheadBytes() {
        return overheadBytes(members) + (long) VALUE_OVERHEAD_BYTES * nullNames.size();
    }

    private static long overheadBytes(JsonElement value) {
        Collection<JsonElement> children =
                switch (value) {
                    case JsonObject object -> object.asMap().values();
                    case JsonArray array -> array.asList();
                    default -> List.of();
                };
        return VALUE_OVERHEAD_BYTES
                + children.stream().mapToLong(child -> overheadBytes(child)).sum();
    }

    /// Returns a string, number or boolean as text.
    Optional<String> text(String name) {
        return switch (members.get(name)) {
            case null -> Optional.empty();
            case JsonPrimitive value -> Optional.of(value.getAsString());
            default -> throw invalid(name, "must be a string, not an object or an array");
        };
    }

    String requiredText(String name) {
        return text(name).orElseThrow(() -> invalid(name, "is missing from the request body"));
    }

    Optional<Integer> number(String name) {
        try {
            return text(name).map(Integer::valueOf);
        } catch (NumberFormatException _) {
            throw invalid(name, "must be a 32-bit integer");
        }
    }

    /// Returns the constant that a member names in any case, or empty if the member is absent.
    ///
    /// @param description names the value in the error for an unknown constant
    <E extends Enum<E>> Optional<E> constant(
            String name, Class<E> type, int errorCode, String description) {
        var text = text(name).orElse("");
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(Enum.valueOf(type, text.toUpperCase(Locale.ROOT)));
        } catch (IllegalArgumentException _) {
            throw new RestException(
                    errorCode,
                    "Invalid %s %s: use one of %s"
                            .formatted(
                                    description,
                                    MessageSanitizer.quote(text),
                                    Arrays.toString(type.getEnumConstants())));
        }
    }

    /// Returns an object as JSON, or an empty string if it is absent.
    String objectText(String name) {
        return members.has(name) ? of(members.get(name), name).members.toString() : "";
    }

    List<RequestJson> objects(String name) {
        return switch (members.get(name)) {
            case null -> List.of();
            case JsonArray array ->
                    array.asList().stream().map(item -> of(item, "Each item of " + name)).toList();
            default -> throw invalid(name, "must be an array");
        };
    }

    static RestException invalid(String name, String rule) {
        return new RestException(RestException.INVALID_BODY, name + " " + rule);
    }

    private static final class TreeReader {
        private final JsonReader reader;
        private final Set<String> nullNames = new HashSet<>();
        private int valueCount;

        TreeReader(JsonReader reader) {
            this.reader = reader;
        }

        JsonElement read() throws IOException {
            if (++valueCount > MAX_VALUES) {
                throw invalid(
                        "The request body", "must not have more than " + MAX_VALUES + " values");
            }
            return switch (reader.peek()) {
                case BEGIN_OBJECT -> readObject();
                case BEGIN_ARRAY -> readArray();
                case STRING -> new JsonPrimitive(reader.nextString());
                default -> JsonParser.parseReader(reader);
            };
        }

        private JsonObject readObject() throws IOException {
            boolean isRoot = valueCount == 1;
            var sorted = new TreeMap<String, JsonElement>();
            reader.beginObject();
            while (reader.hasNext()) {
                sorted.put(reader.nextName(), read());
            }
            reader.endObject();
            for (var member : sorted.entrySet()) {
                if (isRoot && member.getValue().isJsonNull()) {
                    nullNames.add(member.getKey());
                }
            }
            sorted.values().removeIf(JsonElement::isJsonNull);
            var object = new JsonObject();
            sorted.forEach(object::add);
            return object;
        }

        private JsonArray readArray() throws IOException {
            var array = new JsonArray();
            reader.beginArray();
            while (reader.hasNext()) {
                array.add(read());
            }
            reader.endArray();
            return array;
        }
    }
}
