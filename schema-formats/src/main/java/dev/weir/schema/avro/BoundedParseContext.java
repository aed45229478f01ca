// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.NameValidator;
import org.apache.avro.ParseContext;
import org.apache.avro.Schema;
import org.apache.avro.SchemaParseException;
import org.apache.avro.util.SchemaResolver;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/// Holds the named types while Apache Avro parses a schema and its references. Not thread-safe.
///
/// The library first reads the definitions, and then links them by name. Between the two steps,
/// this class limits the depth, also through chains of names, and charges for the linking.
final class BoundedParseContext extends ParseContext {

    private final LibraryCost cost;
    private final IdentityHashMap<Schema, Integer> heights = new IdentityHashMap<>();
    private final Map<String, String> documentsByType = new HashMap<>();
    private String document = "";
    private boolean hasForwardReference;

    BoundedParseContext(WorkBudget budget) {
        super(NameValidator.NO_VALIDATION);
        this.cost = new LibraryCost(budget);
    }

    /// Names the schema whose definitions follow, for error messages.
    void startDocument(String description) {
        document = description;
    }

    /// Returns whether a type was used before the start of its definition.
    boolean hasForwardReference() {
        return hasForwardReference;
    }

    /// Validates names as Confluent does. The parser's own validation includes namespaces, in which
    /// existing schemas often have hyphens.
    @Override
    public void put(Schema type) {
        checkName(type.getName());
        SchemaTypes.fields(type).forEach(field -> checkName(field.name()));
        if (type.getType() == Schema.Type.ENUM) {
            type.getEnumSymbols().forEach(BoundedParseContext::checkName);
        }
        if (contains(type.getFullName())) {
            cost.chargeTraversal(type);
        }
        String first = documentsByType.putIfAbsent(type.getFullName(), document);
        try {
            super.put(type);
        } catch (SchemaParseException e) {
            if (first == null || first.equals(document)) {
                throw e;
            }
            throw new SchemaParseException(
                    ("%s; it differs between %s and %s. Avro allows one definition of a type, so"
                                    + " use the same version in all direct and indirect references")
                            .formatted(e.getMessage(), first, document));
        }
    }

    private static void checkName(String name) {
        NameValidator.Result result = NameValidator.UTF_VALIDATOR.validate(name);
        if (!result.isOK()) {
            throw new SchemaParseException(
                    result.getErrors()
                            + "; use letters, digits and _, and do not start with a digit");
        }
    }

    @Override
    public Schema resolve(Schema root) {
        checkHeight(root, 0);
        for (Schema type : typesByName().values()) {
            checkHeight(type, 0);
            cost.chargeTraversal(type);
        }
        return super.resolve(root);
    }

    /// Returns the levels of records, arrays and maps in a type, without its recursive uses.
    private int checkHeight(Schema use, int depth) {
        Schema type = definition(use);
        Integer known = heights.putIfAbsent(type, 0);
        int ownLevels =
                switch (type.getType()) {
                    case RECORD, ARRAY, MAP -> 1;
                    default -> 0;
                };
        int height = known == null ? ownLevels : known;
        if (depth + height > SchemaLimits.MAX_DEPTH) {
            throw new SchemaParseException(
                    "types are nested more than " + SchemaLimits.MAX_DEPTH + " levels deep");
        }
        if (known == null) {
            for (Schema child : SchemaTypes.children(type)) {
                height = Math.max(height, ownLevels + checkHeight(child, depth + ownLevels));
            }
            heights.put(type, height);
        }
        return height;
    }

    private Schema definition(Schema use) {
        if (!SchemaResolver.isUnresolvedSchema(use)) {
            return use;
        }
        String name = SchemaResolver.getUnresolvedSchemaName(use);
        Schema type = getNamedSchema(name);
        if (type == null || SchemaResolver.isUnresolvedSchema(type)) {
            throw new SchemaParseException(
                    "the type \""
                            + name
                            + "\" is not defined; define it as {\"type\": ...}, or add a reference"
                            + " to a schema that does");
        }
        hasForwardReference |= !heights.containsKey(type);
        return type;
    }
}
