// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/// An incompatibility whose text is not yet built. Most are never reported, because they come from
/// trying an alternative of a union.
record Violation(Pointer pointer, String rule, Supplier<String> description, String advice) {

    /// Creates the violation for a constraint that the writer's schema does not guarantee.
    static Violation stricter(Subschema reader, String keyword, String rule) {
        return new Violation(
                reader.pointer.append(keyword),
                rule,
                () ->
                        "\""
                                + keyword
                                + "\" in the reader's schema may reject values that the writer's"
                                + " schema allows.",
                "Use the same constraint in both schemas, or remove it from the reader's schema.");
    }

    /// Returns the violations that fit into a report.
    static List<Violation> limit(Collection<Violation> violations) {
        return violations.isEmpty()
                ? List.of()
                : violations.stream().limit(SchemaLimits.MAX_INCOMPATIBILITIES).toList();
    }

    Incompatibility toIncompatibility() {
        return new Incompatibility(
                pointer.toString(), rule, SchemaLimits.abbreviate(description.get()), advice);
    }
}
