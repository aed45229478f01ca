// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.math.BigDecimal;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.PatternSyntaxException;

/// Reads and checks the keywords that constrain a value without a subschema, such as `type` and
/// `maximum`. Not thread-safe.
final class AssertionReader {

    private static final BigDecimal MAX_COUNT = BigDecimal.valueOf(Integer.MAX_VALUE);

    private final WorkBudget budget;
    private final Map<String, EcmaPattern> patterns = new HashMap<>();

    AssertionReader(WorkBudget budget) {
        this.budget = budget;
    }

    /// Rejects the schema unless `condition` holds for the value at `pointer`.
    static void expect(boolean condition, Pointer pointer, String expected, JsonNode found)
            throws InvalidSchemaException {
        if (!condition) {
            throw new InvalidSchemaException(
                    pointer + " must be " + expected + ", but is " + BoundedJson.print(found));
        }
    }

    void read(JsonNode json, Draft draft, Subschema schema) throws InvalidSchemaException {
        budget.spend(json.size());
        for (var keyword : json.properties()) {
            JsonNode value = keyword.getValue();
            Pointer pointer = schema.pointer.append(keyword.getKey());
            switch (keyword.getKey()) {
                case "type" -> schema.types = types(value, pointer);
                case "enum" -> {
                    expect(value.isArray(), pointer, "an array", value);
                    restrictValues(schema, value);
                }
                case "const" -> {
                    if (draft.isAtLeast(Draft.V6)) {
                        restrictValues(schema, List.of(value));
                    }
                }
                case "multipleOf" -> {
                    expect(value.decimalValue().signum() > 0, pointer, "a positive number", value);
                    schema.multipleOf = number(schema, value, pointer);
                }
                case "pattern" -> {
                    expect(value.isTextual(), pointer, "a string", value);
                    schema.pattern = pattern(schema, value.textValue(), pointer);
                }
                case "patternProperties" -> {
                    for (var entry : value.properties()) {
                        schema.propertyPatterns.add(pattern(schema, entry.getKey(), pointer));
                    }
                }
                case "uniqueItems" -> {
                    expect(value.isBoolean(), pointer, "a boolean", value);
                    schema.uniqueItems = value.booleanValue();
                }
                case "required" -> schema.required = names(schema, value, pointer);
                default -> {}
            }
        }
        readBounds(json, schema);
        readDependencies(json, draft, schema);
        if (draft.isAtLeast(Draft.V2019) && json.has("minContains")) {
            schema.minContains = count(schema, json, "minContains");
        }
        if (draft.isAtLeast(Draft.V2019) && json.has("maxContains")) {
            schema.maxContains = count(schema, json, "maxContains");
        }
    }

    private int types(JsonNode value, Pointer pointer) throws InvalidSchemaException {
        budget.spend(value.size());
        Iterable<JsonNode> names = value.isArray() ? value : List.of(value);
        int types = 0;
        for (JsonNode name : names) {
            int named = name.isTextual() ? TypeMasks.named(name.textValue()) : 0;
            expect(
                    named != 0,
                    pointer,
                    "null, boolean, integer, number, string, array or object, in quotes",
                    name);
            types |= named;
        }
        return types;
    }

    private void restrictValues(Subschema schema, Iterable<JsonNode> allowed) {
        var values = new LinkedHashMap<String, JsonNode>();
        for (JsonNode value : allowed) {
            budget.spend(6);
            String key = JsonValues.key(value, budget);
            schema.sizeSteps += JsonValues.steps(key);
            if (schema.values == null || schema.values.containsKey(key)) {
                values.put(key, value);
            }
        }
        schema.values = values;
    }

    private void readBounds(JsonNode json, Subschema schema) throws InvalidSchemaException {
        var bounds = new EnumMap<Bound, BigDecimal>(Bound.class);
        for (Bound bound : Bound.values()) {
            JsonNode value = json.get(bound.keyword);
            if (value == null || (bound.isExclusive && value.isBoolean())) {
                continue;
            }
            if (bound.types == TypeMasks.NUMBER) {
                // Draft 4 marks a minimum or maximum as exclusive with a boolean.
                Bound exclusive = bound.isLower ? Bound.EXCLUSIVE_MINIMUM : Bound.EXCLUSIVE_MAXIMUM;
                bounds.put(
                        json.path(exclusive.keyword).booleanValue() ? exclusive : bound,
                        number(schema, value, schema.pointer.append(bound.keyword)));
            } else {
                bounds.put(bound, BigDecimal.valueOf(count(schema, json, bound.keyword)));
            }
        }
        if (!bounds.isEmpty()) {
            schema.bounds = bounds;
        }
    }

    private void readDependencies(JsonNode json, Draft draft, Subschema schema)
            throws InvalidSchemaException {
        boolean mayHaveSchemas = !draft.isAtLeast(Draft.V2019);
        String keyword = mayHaveSchemas ? "dependencies" : "dependentRequired";
        JsonNode value = json.get(keyword);
        if (value == null) {
            return;
        }
        Pointer pointer = schema.pointer.append(keyword);
        expect(value.isObject(), pointer, "an object", value);
        schema.dependentRequired = new LinkedHashMap<>();
        for (var entry : value.properties()) {
            if (entry.getValue().isArray() || !mayHaveSchemas) {
                schema.sizeSteps += JsonValues.steps(entry.getKey());
                schema.dependentRequired.put(
                        entry.getKey(),
                        names(schema, entry.getValue(), pointer.append(entry.getKey())));
            }
        }
    }

    private Set<String> names(Subschema schema, JsonNode value, Pointer pointer)
            throws InvalidSchemaException {
        expect(value.isArray(), pointer, "an array of strings", value);
        budget.spend(32);
        var names = new LinkedHashSet<String>();
        for (JsonNode name : value) {
            expect(name.isTextual(), pointer, "an array of strings", value);
            schema.sizeSteps += JsonValues.steps(name.textValue());
            names.add(name.textValue());
        }
        return names;
    }

    private static BigDecimal number(Subschema schema, JsonNode value, Pointer pointer)
            throws InvalidSchemaException {
        expect(value.isNumber(), pointer, "a number", value);
        schema.sizeSteps += JsonValues.steps(value.decimalValue());
        return value.decimalValue().stripTrailingZeros();
    }

    private static int count(Subschema schema, JsonNode json, String keyword)
            throws InvalidSchemaException {
        Pointer pointer = schema.pointer.append(keyword);
        BigDecimal count = number(schema, json.path(keyword), pointer);
        expect(
                count.signum() >= 0 && count.scale() <= 0,
                pointer,
                "an integer of at least 0",
                json.path(keyword));
        return count.min(MAX_COUNT).intValue();
    }

    private EcmaPattern pattern(Subschema schema, String source, Pointer pointer)
            throws InvalidSchemaException {
        schema.sizeSteps += JsonValues.steps(source);
        try {
            return patterns.computeIfAbsent(source, _ -> EcmaPattern.compile(source, budget));
        } catch (PatternSyntaxException e) {
            throw new InvalidSchemaException(
                    pointer
                            + ": \""
                            + source
                            + "\" is not a valid regular expression: "
                            + e.getDescription());
        }
    }
}
