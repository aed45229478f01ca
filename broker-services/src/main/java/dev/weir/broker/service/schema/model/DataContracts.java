// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;

import java.io.IOException;
import java.io.StringReader;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Reads and merges the `metadata` and `ruleSet` of schemas, which Confluent calls a data contract.
///
/// A new version gets three layers, each of which takes precedence over the previous one: the
/// subject's defaults, the schema's own values, and the subject's overrides. Properties, tags and
/// rules are replaced by name, and lists of names are joined. The result is part of the schema's
/// identity, so it has the form of a REST request: sorted members, and none that are null.
/// [ContractValues] compares contracts whose texts differ.
///
/// Thread-safe.
public final class DataContracts {

    /// The metadata property that repeats the number of its version. Confluent's deserializers
    /// select migration rules by it.
    static final String VERSION_PROPERTY = "confluent:version";

    /// The limits of a REST request. They bound the memory of a tree.
    private static final int MAX_VALUES = 10_000;

    private static final int MAX_DEPTH = 32;

    public static final String REQUIREMENT =
            "must be a JSON object with at most "
                    + MAX_VALUES
                    + " values and "
                    + MAX_DEPTH
                    + " levels";

    private DataContracts() {}

    /// Adds the defaults and overrides of `settings`. Throws `INVALID_SCHEMA` for malformed JSON.
    public static SchemaDefinition apply(SchemaSettings settings, SchemaDefinition given) {
        return given.withContract(
                merge(
                        settings.option(SchemaOption.DEFAULT_METADATA),
                        given.metadataJson(),
                        settings.option(SchemaOption.OVERRIDE_METADATA)),
                merge(
                        settings.option(SchemaOption.DEFAULT_RULE_SET),
                        given.ruleSetJson(),
                        settings.option(SchemaOption.OVERRIDE_RULE_SET)));
    }

    /// Sets `confluent:version` to a version's number, if the metadata has that property.
    public static SchemaDefinition withVersion(SchemaDefinition given, int version) {
        if (property(given, VERSION_PROPERTY).isEmpty()) {
            return given;
        }
        var metadata = parse(given.metadataJson());
        metadata.getAsJsonObject("properties")
                .addProperty(VERSION_PROPERTY, Integer.toString(version));
        return given.withContract(metadata.toString(), given.ruleSetJson());
    }

    /// Returns the value of a metadata property, or nothing if it is absent or `name` is empty.
    public static Optional<String> property(SchemaDefinition definition, String name) {
        return !name.isEmpty()
                        && isValid(definition.metadataJson())
                        && parse(definition.metadataJson()).get("properties")
                                instanceof JsonObject properties
                        && properties.get(name) instanceof JsonPrimitive value
                ? Optional.of(value.getAsString())
                : Optional.empty();
    }

    /// Returns whether a text is empty or meets the [#REQUIREMENT], without building its tree.
    public static boolean isValid(String json) {
        if (json.isEmpty()) {
            return true;
        }
        try (var reader = new JsonReader(new StringReader(json))) {
            reader.setNestingLimit(MAX_DEPTH);
            reader.beginObject();
            int values = 1;
            while (values <= MAX_VALUES && reader.peek() != JsonToken.END_DOCUMENT) {
                var token = reader.peek();
                values += reader.hasNext() && token != JsonToken.NAME ? 1 : 0;
                switch (token) {
                    case BEGIN_OBJECT -> reader.beginObject();
                    case END_OBJECT -> reader.endObject();
                    case BEGIN_ARRAY -> reader.beginArray();
                    case END_ARRAY -> reader.endArray();
                    default -> reader.skipValue();
                }
            }
            return values <= MAX_VALUES;
        } catch (IOException | IllegalStateException _) {
            return false;
        }
    }

    private static String requireValid(String json) {
        if (!isValid(json)) {
            throw SchemaError.INVALID_SCHEMA.toException(
                    "Invalid schema: with the subject's defaults and overrides, each of metadata"
                            + " and ruleSet "
                            + REQUIREMENT);
        }
        return json;
    }

    static JsonObject parse(String json) {
        return json.isEmpty()
                ? new JsonObject()
                : canonical(JsonParser.parseString(requireValid(json))).getAsJsonObject();
    }

    private static String merge(String defaults, String own, String overrides) {
        var first = parse(defaults);
        var last = parse(overrides);
        if (first.isEmpty() && last.isEmpty()) {
            return own;
        }
        var merged = new JsonObject();
        for (var layer : List.of(first, parse(own), last)) {
            layer.asMap()
                    .forEach(
                            (name, value) ->
                                    merged.asMap().merge(name, value, DataContracts::mergeMember));
        }
        return requireValid(canonical(merged).toString());
    }

    private static JsonElement mergeMember(JsonElement lower, JsonElement upper) {
        if (lower instanceof JsonObject kept && upper instanceof JsonObject added) {
            kept.asMap().putAll(added.asMap());
            return kept;
        }
        if (lower instanceof JsonArray kept && upper instanceof JsonArray added) {
            var replaced =
                    added.asList().stream().map(DataContracts::nameOf).collect(Collectors.toSet());
            kept.asList().removeIf(each -> replaced.contains(nameOf(each)));
            kept.addAll(added);
            if (kept.asList().stream().allMatch(JsonElement::isJsonPrimitive)) {
                // Clients keep names in sorted sets, whereas the order of rules has a meaning.
                kept.asList().sort(Comparator.comparing(JsonElement::getAsString));
            }
            return kept;
        }
        return upper;
    }

    private static String nameOf(JsonElement item) {
        return (item instanceof JsonObject rule && rule.has("name") ? rule.get("name") : item)
                .toString();
    }

    static JsonElement canonical(JsonElement value) {
        if (value instanceof JsonArray array) {
            array.asList().replaceAll(DataContracts::canonical);
        }
        if (!(value instanceof JsonObject object)) {
            return value;
        }
        var members = new TreeMap<>(object.asMap());
        members.values().removeIf(JsonElement::isJsonNull);
        var sorted = new JsonObject();
        members.forEach((name, member) -> sorted.add(name, canonical(member)));
        return sorted;
    }
}
