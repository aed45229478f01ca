// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.WorkBudget;

import java.util.List;
import java.util.Map;

/// Determines whether two subschemas have the same constraints, also behind their references. An
/// unchanged part of a schema is thus compatible, however hard it is to analyse. Not thread-safe.
final class StructuralEquality {

    private record Pair(Subschema left, Subschema right) {}

    private final WorkBudget budget;
    private final FixedPointSolver<Pair, Boolean> solver;

    StructuralEquality(WorkBudget budget) {
        this.budget = budget;
        this.solver = new FixedPointSolver<>(true, budget);
    }

    boolean areEqual(Subschema left, Subschema right) {
        return haveEqualKeywords(left, right)
                && (left.children.isEmpty()
                        || solver.solve(new Pair(left, right), this::haveEqualChildren));
    }

    /// Returns whether two schemas have equal subschemas for one keyword.
    boolean areEqual(Subschema left, Subschema right, Applicator keyword) {
        budget.spend(1);
        Map<String, Subschema> others = right.named(keyword);
        return left.named(keyword).size() == others.size()
                && left.named(keyword).entrySet().stream()
                        .allMatch(
                                child -> {
                                    Subschema other = others.get(child.getKey());
                                    return other != null && areEqual(child.getValue(), other);
                                });
    }

    private boolean haveEqualChildren(Pair pair) {
        budget.spend(pair.left().sizeSteps);
        for (var keyword : pair.left().children.entrySet()) {
            Map<String, Subschema> others = pair.right().named(keyword.getKey());
            if (others.size() != keyword.getValue().size()) {
                return false;
            }
            for (var child : keyword.getValue().entrySet()) {
                Subschema other = others.get(child.getKey());
                if (other == null
                        || !haveEqualKeywords(child.getValue(), other)
                        || (!other.children.isEmpty()
                                && !solver.assume(new Pair(child.getValue(), other)))) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean haveEqualKeywords(Subschema left, Subschema right) {
        budget.spend(1 + Math.min(left.sizeSteps, right.sizeSteps));
        return left.types == right.types
                && left.children.keySet().equals(right.children.keySet())
                && assertions(left).equals(assertions(right));
    }

    private static List<Object> assertions(Subschema schema) {
        return List.of(
                schema.values == null ? false : schema.values.keySet(),
                schema.pattern == null ? false : schema.pattern.source(),
                schema.multipleOf == null ? false : schema.multipleOf,
                schema.bounds,
                schema.uniqueItems,
                schema.minContains,
                schema.maxContains,
                schema.required,
                schema.dependentRequired);
    }
}
