// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;
import dev.weir.schema.text.BoundedJson.Leniency;

import java.util.Map;
import java.util.Set;

/// Checks a schema's JSON before Apache Avro parses it, and charges for the objects that the
/// library creates from it.
final class SchemaPreprocessor {

    private static final int MAX_NAME_CHARS = 1000;

    /// The library's JSON parser keeps up to 12,000 property names in a static table.
    private static final int MAX_PROPERTY_NAME_CHARS = 256;

    private static final Set<String> KEYWORDS =
            Set.of(
                    "null", "boolean", "int", "long", "float", "double", "bytes", "string",
                    "record", "error", "enum", "fixed", "array", "map");

    private SchemaPreprocessor() {}

    /// Returns the text for the library. It is printed from the checked tree, so a repeated
    /// property cannot hide a value from the check.
    static String prepare(String text, WorkBudget budget) throws InvalidSchemaException {
        long startSteps = budget.spentSteps();
        JsonNode tree =
                BoundedJson.readSchema(
                        text, budget, Leniency.COMMENTS, Leniency.DUPLICATE_PROPERTIES);
        budget.spend(budget.spentSteps() - startSteps);
        return BoundedJson.print(prepareType(prepareValue(tree), 0, budget));
    }

    private static JsonNode prepareValue(JsonNode node) throws InvalidSchemaException {
        for (Map.Entry<String, JsonNode> property : node.properties()) {
            checkLength(property.getKey(), MAX_PROPERTY_NAME_CHARS);
            property.setValue(prepareValue(property.getValue()));
        }
        if (node instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, prepareValue(array.get(i)));
            }
        }
        // 1.5E1 would otherwise be printed as an integer.
        return node.isBigDecimal() && node.decimalValue().scale() == 0
                ? DecimalNode.valueOf(node.decimalValue().setScale(1))
                : node;
    }

    /// @param namespaceChars at least the length of the enclosing namespace, which the library
    ///   copies into each name
    private static JsonNode prepareType(JsonNode node, int namespaceChars, WorkBudget budget)
            throws InvalidSchemaException {
        budget.spend(namespaceChars / 4);
        if (node instanceof ArrayNode union) {
            for (int i = 0; i < union.size(); i++) {
                union.set(i, prepareType(union.get(i), namespaceChars, budget));
            }
        } else if (node instanceof ObjectNode object && node.path("type").isTextual()) {
            if (!KEYWORDS.contains(node.path("type").asText())) {
                // Avro before 1.12 accepts {"type": "Name"} for "Name".
                return node.path("type");
            }
            int innerChars =
                    Math.max(
                            namespaceChars,
                            Math.max(
                                    nameChars(node.path("name")),
                                    nameChars(node.path("namespace"))));
            // The library's hash tables search aliases with equal hash codes linearly.
            long aliases = node.path("aliases").size();
            for (JsonNode alias : node.path("aliases")) {
                budget.spend(aliases * (1 + (innerChars + nameChars(alias)) / 4));
            }
            prepareChild(object, "items", innerChars, budget);
            prepareChild(object, "values", innerChars, budget);
            for (JsonNode field : node.path("fields")) {
                checkLength(field.path("name").asText(), MAX_NAME_CHARS);
                prepareChild(field, "type", innerChars, budget);
            }
        }
        return node;
    }

    private static void prepareChild(
            JsonNode parent, String property, int namespaceChars, WorkBudget budget)
            throws InvalidSchemaException {
        if (parent instanceof ObjectNode object && object.has(property)) {
            object.set(property, prepareType(object.get(property), namespaceChars, budget));
        }
    }

    private static int nameChars(JsonNode name) throws InvalidSchemaException {
        checkLength(name.asText(), MAX_NAME_CHARS);
        return name.asText().length();
    }

    private static void checkLength(String name, int maxChars) throws InvalidSchemaException {
        if (name.length() > maxChars) {
            throw new InvalidSchemaException(
                    "the name \"%s\" is longer than %s characters".formatted(name, maxChars));
        }
    }
}
