// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.WorkBudget;

import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Lets the compatibility check handle `unevaluatedProperties` and `unevaluatedItems`. It
/// approximates them by a subschema with `additionalProperties` and `items`, which the
/// compatibility rules can compare.
///
/// These keywords apply to the properties and items that no other keyword has evaluated, which
/// depends on the alternatives that a value matches. The approximation must never make an
/// incompatible change look compatible. For a reader's schema, only the properties of its `allOf`
/// therefore count as evaluated, and for a writer's schema those of all alternatives.
final class UnevaluatedKeywords {

    private static final List<Applicator> POSSIBLE_PARTS =
            List.of(
                    Applicator.ALL_OF,
                    Applicator.ANY_OF,
                    Applicator.ONE_OF,
                    Applicator.IF,
                    Applicator.THEN,
                    Applicator.ELSE,
                    Applicator.DEPENDENT_SCHEMAS);

    private UnevaluatedKeywords() {}

    static boolean isUsedBy(Subschema schema) {
        return schema.has(Applicator.UNEVALUATED_PROPERTIES)
                || schema.has(Applicator.UNEVALUATED_ITEMS);
    }

    /// Returns a subschema that is at least as strict as the two keywords.
    static Subschema ofReader(Subschema schema, WorkBudget budget) {
        return approximate(schema, false, budget);
    }

    /// Returns a subschema that is at most as strict as the two keywords.
    static Subschema ofWriter(Subschema schema, WorkBudget budget) {
        return approximate(schema, true, budget);
    }

    private static Subschema approximate(Subschema schema, boolean isWriter, WorkBudget budget) {
        var result = new Subschema(schema.pointer);
        boolean evaluatesAllProperties = false;
        boolean evaluatesAllItems = false;
        var seen = new HashSet<>(Set.of(schema));
        var queue = new ArrayDeque<>(seen);
        while (!queue.isEmpty()) {
            Subschema part = queue.remove();
            budget.spend(32 + 8 * part.sizeSteps);
            boolean isNested = !part.equals(schema);
            evaluatesAllProperties |=
                    part.has(Applicator.ADDITIONAL_PROPERTIES)
                            || (isNested && part.has(Applicator.UNEVALUATED_PROPERTIES));
            evaluatesAllItems |=
                    part.has(Applicator.ITEMS)
                            || (isNested && part.has(Applicator.UNEVALUATED_ITEMS))
                            || (isWriter && part.has(Applicator.CONTAINS));
            for (Applicator keyword :
                    List.of(
                            Applicator.PROPERTIES,
                            Applicator.PATTERN_PROPERTIES,
                            Applicator.PREFIX_ITEMS)) {
                part.named(keyword)
                        .keySet()
                        .forEach(name -> result.put(keyword, name, Subschema.ANY));
            }
            result.propertyPatterns.addAll(part.propertyPatterns);
            for (Applicator keyword : isWriter ? POSSIBLE_PARTS : List.of(Applicator.ALL_OF)) {
                part.all(keyword).stream().filter(seen::add).forEach(queue::add);
            }
        }
        if (!evaluatesAllProperties) {
            result.add(
                    Applicator.ADDITIONAL_PROPERTIES,
                    schema.single(Applicator.UNEVALUATED_PROPERTIES));
        }
        if (!evaluatesAllItems) {
            result.add(Applicator.ITEMS, schema.single(Applicator.UNEVALUATED_ITEMS));
        }
        return result;
    }
}
