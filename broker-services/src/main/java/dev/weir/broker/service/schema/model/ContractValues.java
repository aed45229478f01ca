// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Compares the `metadata` and `ruleSet` of schemas by their values, so that the registry
/// recognizes a schema that a client sends back in another form.
///
/// Confluent's clients do not return the text that they have fetched. They add the defaults of
/// rules, sort sets, convert numbers to strings, and omit empty members and those that they do not
/// know. This class therefore holds the values that such a client reads from the text. An empty
/// object still differs from an absent one, because it prevents inheritance.
///
/// Immutable and thread-safe.
public final class ContractValues {

    private static final Set<String> METADATA_MEMBERS = Set.of("tags", "properties", "sensitive");
    private static final List<String> RULE_LISTS =
            List.of("migrationRules", "domainRules", "encodingRules");
    private static final List<String> RULE_TEXTS =
            List.of("name", "doc", "kind", "mode", "type", "expr", "onSuccess", "onFailure");
    private static final Set<String> OTHER_RULE_MEMBERS = Set.of("tags", "params", "disabled");

    /// The metadata without `confluent:version`.
    private final JsonElement metadata;

    private final JsonElement ruleSet;
    private final @Nullable String version;

    private ContractValues(JsonElement metadata, JsonElement ruleSet, @Nullable String version) {
        this.metadata = metadata;
        this.ruleSet = ruleSet;
        this.version = version;
    }

    /// Reads the contract of a definition. Malformed JSON is equal only to the same text.
    public static ContractValues of(SchemaDefinition definition) {
        var metadata = read(definition.metadataJson(), ContractValues::ofMetadata);
        String version = null;
        if (metadata instanceof JsonObject object
                && object.get("properties") instanceof JsonObject properties
                && properties.get(DataContracts.VERSION_PROPERTY) instanceof JsonPrimitive value) {
            version = value.getAsString();
            properties.remove(DataContracts.VERSION_PROPERTY);
            convert(object, "properties", UnaryOperator.identity());
        }
        return new ContractValues(
                metadata, read(definition.ruleSetJson(), ContractValues::ofRuleSet), version);
    }

    private static JsonElement read(String json, UnaryOperator<JsonObject> toValues) {
        if (json.isEmpty()) {
            return JsonNull.INSTANCE;
        }
        return DataContracts.isValid(json)
                ? toValues.apply(DataContracts.parse(json))
                : new JsonPrimitive(json);
    }

    /// Returns whether the metadata has the property `confluent:version`.
    public boolean hasVersion() {
        return version != null;
    }

    /// Returns whether `confluent:version` is the given number.
    public boolean hasVersion(int number) {
        return Integer.toString(number).equals(version);
    }

    /// Returns whether both contracts have the same values, including `confluent:version`.
    public boolean isSameAs(ContractValues other) {
        return metadata.equals(other.metadata)
                && ruleSet.equals(other.ruleSet)
                && Objects.equals(version, other.version);
    }

    /// Returns whether a request with this contract means a stored version. The property
    /// `confluent:version` counts only if the request has it.
    ///
    /// @param number the stored version's number, which stands in for a missing property
    public boolean selects(ContractValues stored, int number) {
        return (version == null
                        || (stored.version == null
                                ? hasVersion(number)
                                : version.equals(stored.version)))
                && selectsAnyVersion(stored);
    }

    /// Like [#selects], but ignores `confluent:version` on both sides.
    public boolean selectsAnyVersion(ContractValues stored) {
        // That property alone does not make metadata present.
        boolean isVersionOnly =
                (version != null || stored.version != null)
                        && isBlank(metadata)
                        && isBlank(stored.metadata);
        return (isVersionOnly
                        || metadata.equals(stored.metadata)
                        || metadata.equals(knownMetadata(stored.metadata)))
                && (ruleSet.equals(stored.ruleSet) || ruleSet.equals(knownRules(stored.ruleSet)));
    }

    /// Returns a copy of `metadata` in the form in which Confluent's registry serves it, but with
    /// its unknown members.
    public static JsonObject ofMetadata(JsonObject given) {
        var metadata = given.deepCopy();
        convert(metadata, "tags", tags -> mapValues(tags, ContractValues::sortedSet));
        convert(metadata, "properties", map -> mapValues(map, ContractValues::text));
        convert(metadata, "sensitive", ContractValues::sortedSet);
        return metadata;
    }

    /// Like [#ofMetadata], for a `ruleSet`.
    public static JsonObject ofRuleSet(JsonObject given) {
        var ruleSet = given.deepCopy();
        for (var name : RULE_LISTS) {
            convert(ruleSet, name, UnaryOperator.identity());
        }
        rules(ruleSet).forEach(ContractValues::completeRule);
        return DataContracts.canonical(ruleSet).getAsJsonObject();
    }

    private static void completeRule(JsonObject rule) {
        RULE_TEXTS.forEach(name -> convert(rule, name, ContractValues::text));
        convert(rule, "tags", ContractValues::sortedSet);
        convert(rule, "params", map -> mapValues(map, ContractValues::text));
        convert(
                rule,
                "disabled",
                flag ->
                        flag instanceof JsonPrimitive value
                                        && Set.of("true", "false").contains(value.getAsString())
                                ? new JsonPrimitive(value.getAsBoolean())
                                : flag);
        rule.asMap().putIfAbsent("kind", new JsonPrimitive("TRANSFORM"));
        rule.asMap().putIfAbsent("mode", new JsonPrimitive("WRITEREAD"));
        rule.asMap().putIfAbsent("disabled", new JsonPrimitive(false));
    }

    private static JsonElement knownMetadata(JsonElement metadata) {
        var known = metadata.deepCopy();
        if (known instanceof JsonObject object) {
            object.keySet().retainAll(METADATA_MEMBERS);
        }
        return known;
    }

    private static JsonElement knownRules(JsonElement ruleSet) {
        var known = ruleSet.deepCopy();
        if (known instanceof JsonObject object) {
            object.keySet().removeIf(key -> !RULE_LISTS.contains(key) && !key.equals("enableAt"));
            for (var rule : rules(object)) {
                rule.keySet()
                        .removeIf(
                                key ->
                                        !RULE_TEXTS.contains(key)
                                                && !OTHER_RULE_MEMBERS.contains(key));
            }
        }
        return known;
    }

    private static List<JsonObject> rules(JsonObject ruleSet) {
        return RULE_LISTS.stream()
                .filter(name -> ruleSet.get(name) instanceof JsonArray)
                .flatMap(name -> ruleSet.getAsJsonArray(name).asList().stream())
                .filter(JsonElement::isJsonObject)
                .map(JsonElement::getAsJsonObject)
                .toList();
    }

    /// Replaces a member, or removes it if it is blank. Conversions keep a value of a wrong type.
    private static void convert(
            JsonObject object, String name, UnaryOperator<JsonElement> conversion) {
        var value = object.get(name);
        if (value == null || isBlank(value)) {
            object.remove(name);
        } else {
            object.add(name, conversion.apply(value));
        }
    }

    private static boolean isBlank(JsonElement value) {
        return switch (value) {
            case JsonObject object -> object.isEmpty();
            case JsonArray array -> array.isEmpty();
            case JsonPrimitive primitive -> primitive.getAsString().isEmpty();
            default -> true;
        };
    }

    private static JsonElement mapValues(JsonElement map, UnaryOperator<JsonElement> conversion) {
        if (map instanceof JsonObject object) {
            object.asMap().replaceAll((_, value) -> conversion.apply(value));
        }
        return map;
    }

    private static JsonElement text(JsonElement value) {
        return value.isJsonPrimitive() ? new JsonPrimitive(value.getAsString()) : value;
    }

    private static JsonElement sortedSet(JsonElement value) {
        if (!(value instanceof JsonArray array)
                || !array.asList().stream().allMatch(JsonElement::isJsonPrimitive)) {
            return value;
        }
        var sorted = new JsonArray();
        array.asList().stream()
                .map(JsonElement::getAsString)
                .sorted()
                .distinct()
                .forEach(sorted::add);
        return sorted;
    }
}
