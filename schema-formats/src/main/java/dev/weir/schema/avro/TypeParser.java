// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Field;
import dev.weir.schema.avro.AvroType.Kind;
import dev.weir.schema.text.BoundedJson;
import dev.weir.schema.text.BoundedJson.Leniency;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// Builds [AvroType]s from a schema and its references, which share one set of names.
///
/// Apache Avro's parser is not used, because a client can make it take quadratic time, intern
/// strings and write to the log. Tests compare the two parsers. Not thread-safe.
final class TypeParser {

    private static final int MAX_NAME_CHARS = 1000;
    private static final int TYPE_BYTES = 240;
    private static final int ENTRY_BYTES = 160;

    /// Includes the hyphen, which the specification forbids but existing registries contain.
    private static final Pattern IDENTIFIER = Pattern.compile("[\\p{L}_][\\p{L}\\p{Nd}_-]*");

    private static final Pattern ORDER = Pattern.compile("(?i)ascending|descending|ignore");

    /// A parsed text.
    ///
    /// @param definitions the JSON object of each type that the text defines with one
    record Document(AvroType root, IdentityHashMap<AvroType, JsonNode> definitions) {}

    private final WorkBudget budget;
    private final Map<String, AvroType> named = new HashMap<>();
    private final Map<String, AvroType> primitives = new HashMap<>();
    private final Map<String, AvroType> undefined = new LinkedHashMap<>();
    private final Set<String> unfinished = new HashSet<>();
    private final List<AvroType> unions = new ArrayList<>();
    private IdentityHashMap<AvroType, JsonNode> definitions = new IdentityHashMap<>();
    private long retainedBytes;

    TypeParser(WorkBudget budget) {
        this.budget = budget;
    }

    /// Parses a text, which may use the names of the texts before it.
    Document parse(String text) throws InvalidSchemaException {
        definitions = new IdentityHashMap<>();
        JsonNode tree =
                BoundedJson.readSchema(
                        text, budget, Leniency.COMMENTS, Leniency.DUPLICATE_PROPERTIES);
        AvroType root = type(tree, "", 0);
        if (!undefined.isEmpty()) {
            throw new InvalidSchemaException(
                    "the type \""
                            + undefined.keySet().iterator().next()
                            + "\" is not defined; define it as {\"type\": ...}, or add a reference"
                            + " to a schema that does");
        }
        for (AvroType union : unions) {
            union.unionForm = new UnionJsonForm(List.of(union.children));
        }
        unions.clear();
        return new Document(root, definitions);
    }

    /// Returns a copy of the full names that are defined so far.
    Set<String> definedNames() {
        return new HashSet<>(named.keySet());
    }

    /// Returns a high estimate of the heap that all parsed types take.
    long retainedBytes() {
        return retainedBytes;
    }

    /// Returns the depth inside a record, array or map, if it is within the limit.
    static int enter(int depth) throws InvalidSchemaException {
        if (depth >= SchemaLimits.MAX_DEPTH) {
            throw new InvalidSchemaException(
                    "types are nested more than " + SchemaLimits.MAX_DEPTH + " levels deep");
        }
        return depth + 1;
    }

    private AvroType type(JsonNode node, String namespace, int depth)
            throws InvalidSchemaException {
        if (node.isTextual()) {
            return reference(node.textValue(), namespace);
        }
        if (node.isArray()) {
            return union(node, namespace, depth);
        }
        if (!node.isObject()) {
            throw invalid("a type must be a name, an object or an array", node);
        }
        String keyword = text(node, "type");
        Kind kind = keyword.equals("error") ? Kind.RECORD : Kind.of(keyword);
        if (kind == null || kind == Kind.UNION) {
            return reference(keyword, namespace);
        }
        if (kind.isNamed()) {
            return namedType(kind, node, namespace, depth);
        }
        AvroType type = create(kind);
        definitions.put(type, node);
        if (!kind.isPrimitive()) {
            JsonNode item = required(node, kind == Kind.ARRAY ? "items" : "values");
            type.children = new AvroType[] {type(item, namespace, enter(depth))};
        }
        type.logicalType = LogicalType.of(type, node);
        return type;
    }

    private AvroType reference(String text, String namespace) throws InvalidSchemaException {
        Kind kind = Kind.of(text);
        if (kind != null && kind.isPrimitive()) {
            return primitives.computeIfAbsent(text, _ -> create(kind));
        }
        AvroName name = name(text, namespace);
        AvroType type = named.get(named.containsKey(name.full()) ? name.full() : text);
        if (type == null) {
            // The definition may follow, and then sets the actual kind.
            type = undefined.computeIfAbsent(name.full(), _ -> create(Kind.RECORD));
            type.name = name;
        }
        return type;
    }

    private AvroType union(JsonNode node, String namespace, int depth)
            throws InvalidSchemaException {
        AvroType union = create(Kind.UNION);
        union.children = new AvroType[node.size()];
        for (int i = 0; i < node.size(); i++) {
            if (node.get(i).isArray()) {
                throw invalid("a union cannot directly contain a union", node);
            }
            union.children[i] = type(node.get(i), namespace, depth);
            addMember(union, "type", union.children[i].label());
        }
        unions.add(union);
        return union;
    }

    private AvroType namedType(Kind kind, JsonNode node, String namespace, int depth)
            throws InvalidSchemaException {
        AvroName name =
                name(
                        text(node, "name"),
                        Objects.requireNonNullElse(node.path("namespace").textValue(), namespace));
        checkIdentifier(name.simple());
        Kind sameName = Kind.of(name.full());
        if (sameName != null && sameName.isPrimitive()) {
            throw invalid("a type cannot have the name of a primitive type", node);
        }
        if (!unfinished.add(name.full())) {
            throw redefined(name);
        }
        AvroType type =
                Objects.requireNonNullElseGet(undefined.remove(name.full()), () -> create(kind));
        type.kind = kind;
        type.name = name;
        AvroType earlier = named.putIfAbsent(name.full(), type);
        definitions.put(type, node);
        type.aliases = new ArrayList<>();
        for (String alias : aliases(node)) {
            type.aliases.add(name(alias, name.namespace()));
        }
        switch (kind) {
            case RECORD -> readFields(type, node, enter(depth));
            case ENUM -> readSymbols(type, node);
            default -> readSize(type, node);
        }
        type.logicalType = LogicalType.of(type, node);
        unfinished.remove(name.full());
        if (earlier != null && !isSameDefinition(earlier, type)) {
            throw redefined(name);
        }
        return earlier == null ? type : earlier;
    }

    private void readFields(AvroType record, JsonNode node, int depth)
            throws InvalidSchemaException {
        List<Field> fields = new ArrayList<>();
        for (JsonNode field : array(node, "fields")) {
            String name = text(field, "name");
            addMember(record, "field", name);
            if (field.has("order") && !ORDER.matcher(text(field, "order")).matches()) {
                throw invalid("\"order\" must be ascending, descending or ignore", field);
            }
            AvroType type = type(required(field, "type"), record.name.namespace(), depth);
            JsonNode defaultValue = field.get("default");
            if (defaultValue != null) {
                retainedBytes += treeBytes(defaultValue);
                defaultValue = DefaultValues.parse(type, defaultValue);
            }
            fields.add(new Field(name, type, defaultValue, aliases(field)));
        }
        record.fields = fields;
        record.children = fields.stream().map(Field::type).toArray(AvroType[]::new);
    }

    private void readSymbols(AvroType type, JsonNode node) throws InvalidSchemaException {
        type.symbols = strings(node, "symbols");
        for (String symbol : type.symbols) {
            addMember(type, "symbol", symbol);
            checkIdentifier(symbol);
        }
        type.defaultSymbol = node.path("default").textValue();
        if (type.defaultSymbol != null && type.indexOf(type.defaultSymbol) < 0) {
            throw invalid("the default of an enum must be one of its symbols", node);
        }
    }

    private static void readSize(AvroType type, JsonNode node) throws InvalidSchemaException {
        JsonNode size = required(node, "size");
        if (!size.isInt() || size.intValue() < 0) {
            throw invalid("\"size\" must be an integer that is not negative", node);
        }
        type.fixedBytes = size.intValue();
    }

    /// Compares two definitions of one name, as two references have that embed the same type.
    private static boolean isSameDefinition(AvroType first, AvroType second) {
        if (first.kind != second.kind
                || first.fixedBytes != second.fixedBytes
                || !first.indexes.equals(second.indexes)
                || !Objects.equals(first.logicalType, second.logicalType)) {
            return false;
        }
        for (int i = 0; i < first.children.length; i++) {
            AvroType child = first.children[i];
            AvroType other = second.children[i];
            if (child.kind.isNamed() ? !child.equals(other) : !isSameDefinition(child, other)) {
                return false;
            }
        }
        return first.fields.stream()
                .map(Field::defaultValue)
                .toList()
                .equals(second.fields.stream().map(Field::defaultValue).toList());
    }

    private void addMember(AvroType owner, String role, String name) throws InvalidSchemaException {
        retainName(name);
        if (owner.indexes.isEmpty()) {
            owner.indexes = new HashMap<>();
        }
        if (owner.indexes.putIfAbsent(name, owner.indexes.size()) != null) {
            throw new InvalidSchemaException(
                    "the %s \"%s\" occurs twice in %s".formatted(role, name, owner.label()));
        }
    }

    private List<String> aliases(JsonNode node) throws InvalidSchemaException {
        if (!node.has("aliases")) {
            return List.of();
        }
        List<String> aliases = strings(node, "aliases");
        for (String alias : aliases) {
            retainName(alias);
        }
        return aliases;
    }

    private AvroName name(String text, String namespace) throws InvalidSchemaException {
        AvroName name = AvroName.of(text, namespace);
        retainName(name.full());
        return name;
    }

    private AvroType create(Kind kind) {
        retain(TYPE_BYTES);
        return new AvroType(kind);
    }

    private void retainName(String name) throws InvalidSchemaException {
        if (name.isEmpty() || name.length() > MAX_NAME_CHARS) {
            throw new InvalidSchemaException(
                    "the name \"" + name + "\" must have 1 to " + MAX_NAME_CHARS + " characters");
        }
        retain(ENTRY_BYTES + 4L * name.length());
    }

    private void retain(long sizeBytes) {
        budget.spend(sizeBytes / Long.BYTES);
        retainedBytes += sizeBytes;
    }

    private static long treeBytes(JsonNode tree) {
        long sizeBytes = tree.isNull() ? 0 : ENTRY_BYTES + 2L * tree.asText().length();
        for (Map.Entry<String, JsonNode> property : tree.properties()) {
            sizeBytes += ENTRY_BYTES + 2L * property.getKey().length();
        }
        for (JsonNode child : tree) {
            sizeBytes += Long.BYTES + treeBytes(child);
        }
        return sizeBytes;
    }

    private static void checkIdentifier(String name) throws InvalidSchemaException {
        if (!IDENTIFIER.matcher(name).matches()) {
            throw new InvalidSchemaException(
                    "the name \""
                            + name
                            + "\" is invalid; use letters, digits and _, and do not start with a"
                            + " digit");
        }
    }

    private static JsonNode required(JsonNode node, String property) throws InvalidSchemaException {
        if (!node.has(property)) {
            throw invalid("\"" + property + "\" is missing", node);
        }
        return node.get(property);
    }

    private static String text(JsonNode node, String property) throws InvalidSchemaException {
        if (!required(node, property).isTextual()) {
            throw invalid("\"" + property + "\" must be a string", node);
        }
        return node.get(property).textValue();
    }

    private static JsonNode array(JsonNode node, String property) throws InvalidSchemaException {
        if (!required(node, property).isArray()) {
            throw invalid("\"" + property + "\" must be an array", node);
        }
        return node.get(property);
    }

    private static List<String> strings(JsonNode node, String property)
            throws InvalidSchemaException {
        List<String> strings = new ArrayList<>();
        for (JsonNode item : array(node, property)) {
            if (!item.isTextual()) {
                throw invalid("\"" + property + "\" must contain only strings", node);
            }
            strings.add(item.textValue());
        }
        return strings;
    }

    private static InvalidSchemaException redefined(AvroName name) {
        return new InvalidSchemaException(
                "the type \""
                        + name.full()
                        + "\" has two different definitions; rename one, or refer to the first by"
                        + " its name");
    }

    private static InvalidSchemaException invalid(String reason, JsonNode node) {
        return new InvalidSchemaException(reason + ": " + BoundedJson.print(node));
    }
}
