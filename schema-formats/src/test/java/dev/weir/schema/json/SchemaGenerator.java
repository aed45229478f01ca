// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Generates schemas, changes and documents from so few names and numbers that a random document
/// often lies between two versions of a schema.
final class SchemaGenerator {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final SplittableRandom random;
    private final boolean isDraft2020;
    private final List<ObjectNode> subschemas = new ArrayList<>();

    SchemaGenerator(SplittableRandom random, boolean isDraft2020) {
        this.random = random;
        this.isDraft2020 = isDraft2020;
    }

    ObjectNode schema(int depth) {
        ObjectNode schema = NODES.objectNode();
        subschemas.add(schema);
        for (int i = random.nextInt(2 + depth); i >= 0; i--) {
            addKeyword(schema, depth);
        }
        return schema;
    }

    /// Adds, replaces or removes a keyword in one of the subschemas generated so far.
    void change() {
        ObjectNode schema =
                subschemas.get(random.nextInt(3) == 0 ? 0 : random.nextInt(subschemas.size()));
        if (!schema.isEmpty() && random.nextInt(3) == 0) {
            schema.remove(
                    List.copyOf(schema.properties()).get(random.nextInt(schema.size())).getKey());
        } else {
            addKeyword(schema, 1);
        }
    }

    private void addKeyword(ObjectNode schema, int depth) {
        switch (random.nextInt(depth == 0 ? 9 : 22)) {
            case 0, 1 ->
                    schema.put(
                            "type", pick("object", "array", "string", "integer", "number", "null"));
            case 2 ->
                    schema.putArray("type")
                            .add(pick("object", "number"))
                            .add(pick("null", "boolean", "string"));
            case 3 -> schema.withArrayProperty("enum").add(document(0)).add(document(1));
            case 4, 5 ->
                    schema.put(
                            Bound.values()[random.nextInt(Bound.values().length)].keyword,
                            random.nextInt(4));
            case 6 ->
                    schema.put("multipleOf", random.nextInt(1, 5) / 2.0).put("pattern", pattern());
            case 7 -> schema.withArrayProperty("required").add(name());
            case 8 ->
                    schema.putObject(isDraft2020 ? "dependentRequired" : "dependencies")
                            .putArray(name())
                            .add(name());
            case 9, 10 -> schema.withObjectProperty("properties").set(name(), child(depth));
            case 11 -> schema.withObjectProperty("patternProperties").set(pattern(), child(depth));
            case 12, 13 ->
                    schema.set(
                            pick(
                                    "additionalProperties",
                                    "additionalProperties",
                                    "items",
                                    "propertyNames"),
                            child(depth));
            case 14 -> schema.putArray(isDraft2020 ? "prefixItems" : "items").add(child(depth));
            case 15 ->
                    schema.set(
                            isDraft2020
                                    ? pick("unevaluatedProperties", "unevaluatedItems")
                                    : "additionalItems",
                            child(depth));
            case 16, 17, 18 ->
                    schema.withArrayProperty(pick("allOf", "anyOf", "oneOf"))
                            .add(schema(depth - 1))
                            .add(schema(depth - 1));
            case 19 -> {
                schema.set(pick("if", "if", "not"), schema(depth - 1));
                schema.set(pick("then", "else"), schema(depth - 1));
            }
            case 20 ->
                    schema.putObject(isDraft2020 ? "dependentSchemas" : "dependencies")
                            .set(name(), schema(depth - 1));
            default -> {
                schema.put("type", "array")
                        .put("uniqueItems", random.nextBoolean())
                        .set("contains", child(depth));
                if (isDraft2020) {
                    schema.put(pick("minContains", "maxContains"), 2);
                }
            }
        }
    }

    private JsonNode child(int depth) {
        return switch (random.nextInt(8)) {
            case 0, 1 -> BooleanNode.FALSE;
            case 2 -> NODES.objectNode().put("$ref", "#");
            default -> schema(depth - 1);
        };
    }

    JsonNode document(int depth) {
        return switch (random.nextInt(depth == 0 ? 5 : 10)) {
            case 0 ->
                    random.nextBoolean()
                            ? NullNode.instance
                            : BooleanNode.valueOf(random.nextBoolean());
            case 1, 2 -> IntNode.valueOf(random.nextInt(-1, 5));
            case 3 -> NODES.numberNode(random.nextInt(4) + 0.5);
            case 4 -> TextNode.valueOf(pick("", "a", "b", "ab", "bab", "cccc"));
            case 5, 6 -> {
                ArrayNode array = NODES.arrayNode();
                for (int i = random.nextInt(4); i > 0; i--) {
                    array.add(document(depth - 1));
                }
                yield array;
            }
            default -> {
                ObjectNode object = NODES.objectNode();
                for (int i = random.nextInt(4); i > 0; i--) {
                    object.set(name(), document(depth - 1));
                }
                yield object;
            }
        };
    }

    private String name() {
        return pick("a", "b", "ab", "c");
    }

    private String pattern() {
        return pick("^a", "^b", "b$", "^(?!a)");
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
