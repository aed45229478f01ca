// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Proves that a reader's schema accepts every document that a writer's schema allows. A change for
/// which it finds no proof is incompatible. Not thread-safe.
///
/// This class handles the keywords that combine subschemas for one value. [ScalarRules],
/// [ObjectRules] and [ArrayRules] handle the others. Only a claim about a property or an item is
/// assumed before it is proved, so a recursive schema is proved by induction on the document's
/// depth.
final class CompatibilityChecker {

    /// The claim that `reader` accepts every value that matches all of `writer`.
    private record Claim(Subschema reader, List<Subschema> writer) {}

    final WorkBudget budget;
    private final StructuralEquality equality;
    private final FixedPointSolver<Claim, List<Violation>> solver;
    private final Map<Subschema, ValueSet> valueSets = new HashMap<>();
    private int depth;

    private CompatibilityChecker(WorkBudget budget) {
        this.budget = budget;
        this.equality = new StructuralEquality(budget);
        this.solver = new FixedPointSolver<>(List.of(), budget);
    }

    static List<Incompatibility> compare(Subschema reader, Subschema writer, WorkBudget budget) {
        var checker = new CompatibilityChecker(budget);
        return checker.solver.solve(new Claim(reader, List.of(writer)), checker::evaluate).stream()
                .map(Violation::toIncompatibility)
                .distinct()
                .toList();
    }

    private List<Violation> evaluate(Claim claim) {
        depth = 0;
        try {
            return check(claim.reader(), new ValueSet(claim.writer(), budget));
        } catch (LimitException e) {
            String reason = SchemaLimits.abbreviate(String.valueOf(e.getMessage()));
            return List.of(
                    new Violation(
                            claim.reader().pointer,
                            "SCHEMA_TOO_COMPLEX",
                            () -> "The schemas cannot be compared: " + reason + ".",
                            "Leave this part of the schema unchanged, or simplify it."));
        }
    }

    /// Compares the schemas of a property or an item. An empty result is provisional: the caller
    /// runs again if it turns out to be wrong.
    List<Violation> checkChild(Subschema reader, List<Subschema> writer) {
        budget.spend(1L + writer.size());
        if (reader.isUnconstrained()
                || (writer.size() == 1 && equality.areEqual(reader, writer.getFirst()))) {
            return List.of();
        }
        List<Violation> violations = solver.assume(new Claim(reader, writer));
        budget.spend(violations.size());
        return violations;
    }

    /// Compares two schemas for the current value.
    List<Violation> check(Subschema reader, ValueSet writer) {
        budget.spend(4);
        if (reader.isUnconstrained() || writer.types() == 0 || hasMember(writer, reader)) {
            return List.of();
        }
        List<JsonNode> values = writer.enumerate();
        if (values != null) {
            return checkValues(reader, values);
        }
        descend();
        var violations = new ArrayList<>(checkKeywordsOrDivide(reader, writer));
        for (Subschema part : reader.all(Applicator.ALL_OF)) {
            violations.addAll(check(part, writer));
        }
        for (Applicator union : List.of(Applicator.ANY_OF, Applicator.ONE_OF)) {
            if (reader.has(union)
                    && !writer.anyMember(member -> equality.areEqual(reader, member, union))) {
                violations.addAll(checkUnion(reader, union, writer));
            }
        }
        depth--;
        budget.spend(8L * violations.size());
        return Violation.limit(violations);
    }

    private void descend() {
        if (++depth > SchemaLimits.MAX_DEPTH) {
            throw new LimitException(
                    "more than "
                            + SchemaLimits.MAX_DEPTH
                            + " nested subschemas apply to one value, or $ref forms a cycle");
        }
    }

    private boolean hasMember(ValueSet writer, Subschema schema) {
        return writer.anyMember(
                member -> member.validator != null && equality.areEqual(schema, member));
    }

    private ValueSet valuesOf(Subschema schema) {
        return valueSets.computeIfAbsent(schema, _ -> new ValueSet(List.of(schema), budget));
    }

    private List<Violation> checkValues(Subschema reader, List<JsonNode> values) {
        for (JsonNode value : values) {
            if (!Evaluation.accepts(reader, value, budget)) {
                ValueSet accepted = valuesOf(reader);
                String rule =
                        !accepted.allows(TypeMasks.of(value))
                                ? "TYPE_CHANGED"
                                : accepted.unions.isEmpty()
                                        ? "ENUM_ARRAY_NARROWED"
                                        : "SUM_TYPE_NARROWED";
                return List.of(
                        new Violation(
                                reader.pointer,
                                rule,
                                () ->
                                        "The writer's schema allows the value "
                                                + BoundedJson.print(value)
                                                + ", which the reader's schema rejects.",
                                "Allow the value in the reader's schema."));
            }
        }
        return List.of();
    }

    /// Looks for a union of the writer whose alternatives all pass `check`. There must be a union.
    private List<Violation> divide(
            Subschema reader, ValueSet writer, Function<ValueSet, List<Violation>> check) {
        descend();
        List<Violation> violations = List.of();
        for (ValueSet.Union union : writer.unions) {
            for (Subschema alternative : union.alternatives()) {
                ValueSet subset = writer.select(union, alternative);
                List<JsonNode> values = subset.enumerate();
                violations = values == null ? check.apply(subset) : checkValues(reader, values);
                if (!violations.isEmpty()) {
                    break;
                }
            }
            if (violations.isEmpty()) {
                break;
            }
        }
        depth--;
        return violations;
    }

    private List<Violation> checkKeywordsOrDivide(Subschema reader, ValueSet writer) {
        if (hasMember(writer, reader)) {
            return List.of();
        }
        var violations = new ArrayList<Violation>();
        checkTypedKeywords(reader, writer, violations);
        if (UnevaluatedKeywords.isUsedBy(reader)) {
            checkTypedKeywords(UnevaluatedKeywords.ofReader(reader, budget), writer, violations);
        }
        if (reader.has(Applicator.NOT) && !excludes(writer, reader.single(Applicator.NOT))) {
            violations.add(Violation.stricter(reader, "not", "NOT_TYPE_EXTENDED"));
        }
        if (reader.has(Applicator.IF)) {
            checkConditional(reader, writer, violations);
        }
        budget.spend(8L * violations.size());
        if (violations.isEmpty() || writer.isEmpty()) {
            return List.of();
        }
        return writer.unions.isEmpty()
                ? Violation.limit(violations)
                : divide(reader, writer, subset -> checkKeywordsOrDivide(reader, subset));
    }

    private void checkTypedKeywords(Subschema reader, ValueSet writer, List<Violation> violations) {
        budget.spend(4 + reader.sizeSteps);
        ScalarRules.check(reader, writer, budget, violations);
        if (writer.allows(reader.types & TypeMasks.OBJECT)) {
            new ObjectRules(this, reader, writer, violations).check();
        }
        if (writer.allows(reader.types & TypeMasks.ARRAY)) {
            new ArrayRules(this, reader, writer, violations).check();
        }
    }

    private void checkConditional(Subschema reader, ValueSet writer, List<Violation> violations) {
        Subschema condition = reader.single(Applicator.IF);
        ValueSet matching = writer.and(condition);
        ValueSet others = writer.andNot(condition);
        for (Subschema member : writer.members) {
            if (equality.areEqual(reader, member, Applicator.IF)) {
                matching = matching.and(member.single(Applicator.THEN));
                others = others.and(member.single(Applicator.ELSE));
            }
        }
        violations.addAll(check(reader.single(Applicator.THEN), matching));
        List<Violation> otherwise = check(reader.single(Applicator.ELSE), others);
        if (!otherwise.isEmpty() && !check(condition, writer).isEmpty()) {
            violations.addAll(otherwise);
        }
    }

    private List<Violation> checkUnion(Subschema reader, Applicator union, ValueSet writer) {
        // An alternative that is itself a union may contain the writer's schema as a whole.
        if (!writer.unions.isEmpty()) {
            return union == Applicator.ANY_OF
                            && reader.all(union).stream()
                                    .anyMatch(alternative -> hasMember(writer, alternative))
                    ? List.of()
                    : divide(reader, writer, subset -> checkUnion(reader, union, subset));
        }
        for (int type = 1; type < TypeMasks.ALL; type <<= 1) {
            if (writer.allows(type & reader.types)) {
                ValueSet subset = writer.withTypes(type);
                List<JsonNode> values = subset.enumerate();
                List<Violation> violations =
                        values == null
                                ? findAlternative(reader, union, subset)
                                : checkValues(reader, values);
                if (!violations.isEmpty() && !subset.isEmpty()) {
                    return violations;
                }
            }
        }
        return List.of();
    }

    /// Looks for an alternative of the reader that accepts all values, which have one type.
    private List<Violation> findAlternative(Subschema reader, Applicator union, ValueSet writer) {
        List<Subschema> candidates =
                reader.all(union).stream()
                        .filter(
                                alternative ->
                                        !writer.differsInTypeOrDiscriminator(valuesOf(alternative)))
                        .toList();
        if (candidates.size() == 1) {
            return check(candidates.getFirst(), writer);
        }
        Pointer pointer = reader.pointer.append(union.keyword);
        Subschema match =
                candidates.stream()
                        .filter(candidate -> hasMember(writer, candidate))
                        .findFirst()
                        .orElse(null);
        List<Violation> closest = List.of();
        for (int i = 0; match == null && i < candidates.size(); i++) {
            List<Violation> violations = check(candidates.get(i), writer);
            if (violations.isEmpty()) {
                match = candidates.get(i);
            } else if (closest.isEmpty() || violations.size() < closest.size()) {
                closest = violations;
            }
        }
        if (match == null) {
            // The candidate with the fewest violations is probably the one that was edited.
            int type = writer.types();
            var violations = new ArrayList<>(closest);
            violations.add(
                    new Violation(
                            pointer,
                            candidates.isEmpty()
                                    ? "SUM_TYPE_NARROWED"
                                    : "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                            () ->
                                    "No alternative in the reader's schema accepts every "
                                            + TypeMasks.describe(type)
                                            + " that the writer's schema allows.",
                            "Keep each alternative of the writer's schema, and change it only"
                                    + " compatibly."));
            return Violation.limit(violations);
        }
        if (union == Applicator.ONE_OF) {
            Pointer matched = match.pointer;
            for (Subschema other : candidates) {
                if (!other.equals(match) && !excludes(writer, other)) {
                    return List.of(
                            new Violation(
                                    pointer,
                                    "ONE_OF_ALTERNATIVES_OVERLAP",
                                    () ->
                                            "A value of the writer's schema may match both "
                                                    + matched
                                                    + " and "
                                                    + other.pointer
                                                    + " in the reader's schema, which oneOf"
                                                    + " rejects.",
                                    "Use anyOf, or give each alternative a required property with"
                                            + " its own const."));
                }
            }
        }
        return List.of();
    }

    /// Returns true only if no value of the writer matches `schema`.
    private boolean excludes(ValueSet writer, Subschema schema) {
        ValueSet common = writer.and(schema);
        if (common.isEmpty()
                || writer.excluded.stream()
                        .anyMatch(excluded -> equality.areEqual(schema, excluded))) {
            return true;
        }
        // Without this, the checks below could try the same exclusions again and again.
        common.excluded.subList(0, writer.excluded.size()).clear();
        for (Subschema excluded : writer.excluded) {
            if (check(excluded, common).isEmpty()) {
                return true;
            }
        }
        return false;
    }
}
