// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// Produces the normalized text of an Avro schema, by which the registry recognizes a schema that
/// it already has. It sorts the aliases and custom properties in the text that Apache Avro prints.
///
/// Any change to the result gives existing schemas new ids.
final class Normalizer {

    private static final Set<String> TYPE_ATTRIBUTES =
            Set.of(
                    "type",
                    "name",
                    "namespace",
                    "doc",
                    "aliases",
                    "fields",
                    "symbols",
                    "items",
                    "values",
                    "size");
    private static final Set<String> FIELD_ATTRIBUTES =
            Set.of("name", "type", "doc", "default", "order", "aliases");

    /// The properties that precede all other custom properties.
    private static final Set<String> LOGICAL_PROPERTIES =
            Set.of("logicalType", "precision", "scale");

    private static final Comparator<String> ORDER =
            Comparator.comparing((String name) -> !LOGICAL_PROPERTIES.contains(name))
                    .thenComparing(Comparator.naturalOrder());

    private Normalizer() {}

    static String normalize(String canonicalText, WorkBudget budget) throws InvalidSchemaException {
        return BoundedJson.print(type(BoundedJson.readSchema(canonicalText, budget)));
    }

    private static JsonNode type(JsonNode node) {
        if (!(node instanceof ObjectNode type)) {
            return node.isArray() ? map(node, Normalizer::type) : node;
        }
        if ("".equals(type.path("doc").textValue())) {
            type.remove("doc");
        }
        return object(
                type,
                name ->
                        TYPE_ATTRIBUTES.contains(name)
                                || (name.equals("default") && type.has("symbols")));
    }

    private static JsonNode field(JsonNode field) {
        JsonNode type = field.path("type");
        String kind = (type.isObject() ? type.path("type") : type).asText();
        ObjectNode result = object(field, FIELD_ATTRIBUTES::contains);
        JsonNode value = field.path("default");
        if (value.isNumber()
                && Double.isFinite(value.doubleValue())
                && (kind.equals("float") || kind.equals("double"))) {
            result.put("default", value.doubleValue());
        }
        return result;
    }

    /// Leaves Avro's attributes in their positions, and sorts the other properties.
    private static ObjectNode object(JsonNode node, Predicate<String> isAttribute) {
        List<String> names = node.properties().stream().map(Map.Entry::getKey).toList();
        Iterator<String> custom =
                names.stream().filter(isAttribute.negate()).sorted(ORDER).iterator();
        ObjectNode result = JsonNodeFactory.instance.objectNode();
        for (String name : names) {
            if (isAttribute.test(name)) {
                result.set(name, attribute(name, node.get(name)));
            } else {
                String next = custom.next();
                result.set(next, value(node.get(next)));
            }
        }
        return result;
    }

    private static JsonNode attribute(String name, JsonNode node) {
        return switch (name) {
            case "type", "items", "values" -> type(node);
            case "fields" -> map(node, Normalizer::field);
            case "aliases" -> {
                ArrayNode sorted = JsonNodeFactory.instance.arrayNode();
                node.valueStream().map(JsonNode::asText).sorted().distinct().forEach(sorted::add);
                yield sorted;
            }
            default -> value(node);
        };
    }

    private static JsonNode value(JsonNode node) {
        if (node.isContainerNode()) {
            return node.isObject() ? object(node, _ -> false) : map(node, Normalizer::value);
        }
        return node.isBigDecimal() ? DoubleNode.valueOf(node.doubleValue()) : node;
    }

    private static JsonNode map(JsonNode array, UnaryOperator<JsonNode> function) {
        ArrayNode result = JsonNodeFactory.instance.arrayNode();
        for (JsonNode item : array) {
            result.add(function.apply(item));
        }
        return result;
    }
}
