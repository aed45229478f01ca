// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.node.TextNode;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Collection;
import java.util.stream.Stream;

/// Builds the JSON trees that represent requests and responses. Field names are those of Kafka's
/// protocol guide, such as `error_code`.
final class JsonTreeUtils {

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private JsonTreeUtils() {}

    /// Returns an object from alternating field names and values.
    static ObjectNode object(@Nullable Object... namesAndValues) {
        var object = NODES.objectNode();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            object.set((String) namesAndValues[i], tree(namesAndValues[i + 1]));
        }
        return object;
    }

    static ArrayNode list(@Nullable Object... values) {
        return (ArrayNode) tree(Arrays.asList(values));
    }

    /// Converts a value. All integers become longs, so that equal numbers are equal nodes.
    static JsonNode tree(@Nullable Object value) {
        return switch (value) {
            case null -> NODES.nullNode();
            case JsonNode node -> node;
            case String text -> NODES.textNode(text);
            case Boolean flag -> NODES.booleanNode(flag);
            case Double number -> NODES.numberNode(number);
            case Number number -> NODES.numberNode(number.longValue());
            case GeneratedBatch batch -> NODES.pojoNode(batch);
            case Collection<?> values ->
                    NODES.arrayNode().addAll(values.stream().map(JsonTreeUtils::tree).toList());
            default -> throw new IllegalArgumentException("unsupported value: " + value);
        };
    }

    /// Returns whether any error code in the tree is 0.
    static boolean hasSuccess(JsonNode node) {
        return node.findValues("error_code").stream().anyMatch(code -> code.asInt() == 0);
    }

    /// Returns the first error in the tree, or `NONE`.
    static Errors firstError(JsonNode node) {
        return Stream.of("error_code", "partition_error_code")
                .flatMap(field -> node.findValues(field).stream())
                .map(code -> Errors.forCode((short) code.asInt()))
                .filter(error -> error != Errors.NONE)
                .findFirst()
                .orElse(Errors.NONE);
    }

    /// Returns a copy in which every [GeneratedBatch] is replaced by its description, for printing.
    static JsonNode printable(JsonNode node) {
        return switch (node) {
            case POJONode batch -> tree(batch.getPojo().toString());
            case ArrayNode array ->
                    tree(array.valueStream().map(JsonTreeUtils::printable).toList());
            case ObjectNode fields -> {
                var copy = object();
                fields.forEachEntry((name, value) -> copy.set(name, printable(value)));
                yield copy;
            }
            case TextNode text when text.asText().length() > 120 ->
                    tree(text.asText().substring(0, 40) + "...(" + text.asText().length() + ")");
            default -> node;
        };
    }
}
