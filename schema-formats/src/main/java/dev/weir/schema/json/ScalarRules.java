// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.util.List;

/// The compatibility rules for types, enums, bounds, `multipleOf` and `pattern`, for a writer that
/// does not list its values.
final class ScalarRules {

    private ScalarRules() {}

    static void check(
            Subschema reader, ValueSet writer, WorkBudget budget, List<Violation> violations) {
        int missing = writer.types() & ~reader.types;
        if (missing != 0) {
            violations.add(
                    new Violation(
                            reader.pointer,
                            writer.allows(reader.types) ? "TYPE_NARROWED" : "TYPE_CHANGED",
                            () ->
                                    "The writer's schema allows the type "
                                            + TypeMasks.describe(missing)
                                            + ", but the reader's schema does not.",
                            "Allow the type in the reader's schema, or use a new property for the"
                                    + " new type."));
        }
        if (reader.values != null) {
            violations.add(Violation.stricter(reader, "enum", "ENUM_ARRAY_NARROWED"));
        }
        reader.bounds.forEach(
                (bound, limit) -> {
                    if (writer.allows(reader.types & bound.types)
                            && !isGuaranteed(bound, limit, writer)) {
                        violations.add(stricterBound(reader, bound, limit, writer.limit(bound)));
                    }
                });
        BigDecimal divisor = reader.multipleOf;
        if (divisor != null
                && writer.allows(reader.types & TypeMasks.NUMBER)
                && !hasOnlyMultiples(writer, divisor, budget)) {
            String rule = "MULTIPLE_OF_ADDED";
            for (Subschema member : writer.members) {
                if (member.multipleOf != null) {
                    rule =
                            JsonValues.isMultiple(divisor, member.multipleOf, budget)
                                    ? "MULTIPLE_OF_EXPANDED"
                                    : "MULTIPLE_OF_CHANGED";
                }
            }
            violations.add(Violation.stricter(reader, "multipleOf", rule));
        }
        EcmaPattern pattern = reader.pattern;
        if (pattern != null
                && writer.allows(reader.types & TypeMasks.STRING)
                && !writer.anyMember(
                        member ->
                                member.pattern != null
                                        && member.pattern.source().equals(pattern.source()))) {
            violations.add(
                    Violation.stricter(
                            reader,
                            "pattern",
                            writer.anyMember(member -> member.pattern != null)
                                    ? "PATTERN_CHANGED"
                                    : "PATTERN_ADDED"));
        }
    }

    private static boolean hasOnlyMultiples(
            ValueSet writer, BigDecimal divisor, WorkBudget budget) {
        return (!writer.allows(TypeMasks.FRACTION)
                        && JsonValues.isMultiple(BigDecimal.ONE, divisor, budget))
                || writer.anyMember(
                        member ->
                                member.multipleOf != null
                                        && JsonValues.isMultiple(
                                                member.multipleOf, divisor, budget));
    }

    /// Returns true only if all of the writer's values of the bound's type are within `limit`.
    static boolean isGuaranteed(Bound bound, BigDecimal limit, ValueSet writer) {
        if (bound.isLower && bound.types != TypeMasks.NUMBER && limit.signum() == 0) {
            return true;
        }
        for (Bound own : Bound.values()) {
            BigDecimal ownLimit =
                    own.types == bound.types && own.isLower == bound.isLower
                            ? writer.limit(own)
                            : null;
            if (ownLimit != null) {
                int strictness = bound.compareStrictness(ownLimit, limit);
                if (strictness > 0
                        || (strictness == 0 && (own.isExclusive || !bound.isExclusive))) {
                    return true;
                }
            }
        }
        return false;
    }

    private static Violation stricterBound(
            Subschema reader, Bound bound, BigDecimal limit, @Nullable BigDecimal writerLimit) {
        String change =
                writerLimit == null ? "_ADDED" : bound.isLower ? "_INCREASED" : "_DECREASED";
        return new Violation(
                reader.pointer.append(bound.keyword),
                bound.name() + change,
                () ->
                        "\"%s\" is %s in the reader's schema, but %s in the writer's schema."
                                .formatted(
                                        bound.keyword,
                                        limit.toPlainString(),
                                        writerLimit == null
                                                ? "absent"
                                                : writerLimit.toPlainString()),
                "Use the same limit in both schemas, or a wider one in the reader's schema.");
    }
}
