// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Field;
import dev.weir.schema.avro.AvroType.Kind;
import dev.weir.schema.text.BoundedJson;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/// Prints a schema in the layout of Apache Avro's `Schema.toString`, which Confluent's registry
/// serves: a named type is defined at its first use, and attributes have a fixed order.
///
/// The normalized text also sorts aliases and custom properties. The registry recognizes a known
/// schema by these texts, so any change to them gives existing schemas new ids.
final class SchemaPrinter {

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

    /// The properties that precede all others in normalized text.
    private static final Set<String> LOGICAL_PROPERTIES =
            Set.of("logicalType", "precision", "scale");

    private final TypeParser.Document document;
    private final Set<String> definedNames;
    private final boolean normalizes;
    private final JsonGenerator out;
    private final WorkBudget budget;

    private SchemaPrinter(
            TypeParser.Document document,
            Set<String> referencedNames,
            boolean normalizes,
            JsonGenerator out,
            WorkBudget budget) {
        this.document = document;
        this.definedNames = new HashSet<>(referencedNames);
        this.normalizes = normalizes;
        this.out = out;
        this.budget = budget;
    }

    /// @param referencedNames the types of other schemas, which are printed only as names
    static String print(
            TypeParser.Document document,
            Set<String> referencedNames,
            boolean normalizes,
            WorkBudget budget)
            throws InvalidSchemaException {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = BoundedJson.generator(text)) {
            new SchemaPrinter(document, referencedNames, normalizes, out, budget)
                    .type(document.root(), "", 0);
        } catch (IOException e) {
            throw new InvalidSchemaException("cannot print the schema: " + e.getMessage());
        }
        return text.toString();
    }

    private void type(AvroType type, String namespace, int depth)
            throws IOException, InvalidSchemaException {
        budget.spend(8 + type.label().length() / 2);
        if (type.kind == Kind.UNION) {
            out.writeStartArray();
            for (AvroType branch : type.children) {
                type(branch, namespace, depth);
            }
            out.writeEndArray();
        } else if (type.kind.isNamed() && !definedNames.add(type.name.full())) {
            reference(type.name, namespace);
        } else {
            definition(type, namespace, depth);
        }
    }

    private void reference(AvroName name, String namespace)
            throws IOException, InvalidSchemaException {
        if (name.namespace().isEmpty() && definedNames.contains(namespace + "." + name.simple())) {
            throw new InvalidSchemaException(
                    "the name \"%s\" is ambiguous in %s; give the type a namespace"
                            .formatted(name.simple(), namespace));
        }
        out.writeString(name.relativeTo(namespace));
    }

    private void definition(AvroType type, String namespace, int depth)
            throws IOException, InvalidSchemaException {
        JsonNode node = document.definitions().getOrDefault(type, MissingNode.getInstance());
        List<String> custom = propertyNames(node, TYPE_ATTRIBUTES);
        if (type.kind.isPrimitive() && custom.isEmpty()) {
            out.writeString(type.kind.keyword);
            return;
        }
        out.writeStartObject();
        out.writeStringField("type", node.get("type").textValue());
        if (type.kind.isNamed()) {
            out.writeStringField("name", type.name.simple());
            if (!type.name.namespace().equals(namespace)) {
                out.writeStringField("namespace", type.name.namespace());
            }
            String doc = node.path("doc").textValue();
            optional("doc", normalizes && "".equals(doc) ? null : doc);
        }
        switch (type.kind) {
            case RECORD -> {
                int innerDepth = TypeParser.enter(depth);
                out.writeArrayFieldStart("fields");
                for (int i = 0; i < type.fields.size(); i++) {
                    field(
                            type.fields.get(i),
                            node.get("fields").get(i),
                            type.name.namespace(),
                            innerDepth);
                }
                out.writeEndArray();
            }
            case ENUM -> {
                strings("symbols", type.symbols);
                optional("default", type.defaultSymbol);
                custom.remove("default");
            }
            case FIXED -> out.writeNumberField("size", type.fixedBytes);
            case ARRAY, MAP -> {
                out.writeFieldName(type.kind == Kind.ARRAY ? "items" : "values");
                type(type.children[0], namespace, TypeParser.enter(depth));
            }
            default -> {}
        }
        properties(node, custom);
        aliases(
                type.aliases.stream()
                        .map(alias -> aliasText(alias, type.name.namespace()))
                        .toList());
        out.writeEndObject();
    }

    private static String aliasText(AvroName alias, String namespace) {
        return alias.namespace().isEmpty() && !namespace.isEmpty()
                ? "." + alias.simple()
                : alias.relativeTo(namespace);
    }

    private void field(Field field, JsonNode node, String namespace, int depth)
            throws IOException, InvalidSchemaException {
        out.writeStartObject();
        out.writeStringField("name", field.name());
        out.writeFieldName("type");
        type(field.type(), namespace, depth);
        optional("doc", node.path("doc").textValue());
        JsonNode defaultValue = field.defaultValue();
        if (defaultValue != null) {
            out.writeFieldName("default");
            Kind kind = field.type().kind;
            if (normalizes
                    && defaultValue.isNumber()
                    && (kind == Kind.FLOAT || kind == Kind.DOUBLE)) {
                out.writeNumber(defaultValue.doubleValue());
            } else {
                value(defaultValue);
            }
        }
        String order = node.path("order").asText("ascending").toLowerCase(Locale.ROOT);
        optional("order", order.equals("ascending") ? null : order);
        aliases(field.aliases());
        properties(node, propertyNames(node, FIELD_ATTRIBUTES));
        out.writeEndObject();
    }

    private List<String> propertyNames(JsonNode node, Set<String> excluded) {
        List<String> names = new ArrayList<>();
        node.fieldNames().forEachRemaining(names::add);
        names.removeIf(excluded::contains);
        if (normalizes) {
            names.sort(
                    Comparator.comparing((String name) -> !LOGICAL_PROPERTIES.contains(name))
                            .thenComparing(Comparator.naturalOrder()));
        }
        return names;
    }

    private void properties(JsonNode node, List<String> names) throws IOException {
        for (String name : names) {
            out.writeFieldName(name);
            value(node.get(name));
        }
    }

    /// Prints a default or a custom property. Apache Avro reads their fractions as doubles.
    private void value(JsonNode value) throws IOException {
        // A definition that moves to its first use gets deeper, and the text must remain readable.
        if (value.isContainerNode()
                && out.getOutputContext().getNestingDepth() >= BoundedJson.MAX_SCHEMA_DEPTH) {
            throw new IOException("a default or property is nested too deeply");
        }
        if (value.isObject()) {
            out.writeStartObject();
            properties(value, propertyNames(value, Set.of()));
            out.writeEndObject();
        } else if (value.isArray()) {
            out.writeStartArray();
            for (JsonNode item : value) {
                value(item);
            }
            out.writeEndArray();
        } else if (value.isFloatingPointNumber()) {
            out.writeNumber(value.doubleValue());
        } else {
            BoundedJson.write(value, false, out);
        }
    }

    private void aliases(List<String> aliases) throws IOException {
        if (!aliases.isEmpty()) {
            strings("aliases", normalizes ? new TreeSet<>(aliases) : new LinkedHashSet<>(aliases));
        }
    }

    private void strings(String attribute, Collection<String> values) throws IOException {
        out.writeArrayFieldStart(attribute);
        for (String value : values) {
            out.writeString(value);
        }
        out.writeEndArray();
    }

    private void optional(String attribute, @Nullable String value) throws IOException {
        if (value != null) {
            out.writeStringField(attribute, value);
        }
    }
}
