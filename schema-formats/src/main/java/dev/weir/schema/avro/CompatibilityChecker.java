// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.AvroRuntimeException;
import org.apache.avro.AvroTypeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

import java.util.List;
import java.util.Set;

/// Asks Apache Avro whether a reader's schema can read all data of a writer's.
///
/// Two parts of the library must agree: the resolver, with which Java consumers read, and the
/// checker, which Confluent's registry uses. The checker alone accepts some changes on which
/// consumers fail. The resolver runs first, because it also locates an error inside a union.
///
/// As a last resort, a stack overflow in the library refuses the request. Unlike the work budget,
/// this limit can differ between nodes.
final class CompatibilityChecker {

    private CompatibilityChecker() {}

    static List<Incompatibility> check(
            Schema reader, Schema writer, String rootPath, WorkBudget budget) {
        try {
            return compare(reader, writer, rootPath, budget);
        } catch (AvroTypeException e) {
            return List.of(
                    CompatibilityRule.WRITER_FIELD_INVALID_DEFAULT_VALUE.at(
                            rootPath,
                            "Java consumers cannot apply the reader's aliases to a writer's schema"
                                    + " with an invalid default: "
                                    + e.getMessage()));
        } catch (AvroRuntimeException e) {
            return List.of(
                    CompatibilityRule.AMBIGUOUS_ALIAS.at(
                            rootPath,
                            "An alias in the reader's schema is ambiguous: " + e.getMessage()));
        } catch (StackOverflowError e) {
            // Two cycles of types form a path as long as the product of their lengths.
            budget.spend(Long.MAX_VALUE);
            throw new AssertionError("the budget is used up", e);
        }
    }

    @SuppressWarnings("ReferenceEquality") // Without aliases, applyAliases returns its argument.
    private static List<Incompatibility> compare(
            Schema reader, Schema writer, String rootPath, WorkBudget budget) {
        LibraryCost cost = new LibraryCost(budget);
        Set<Schema> readerTypes = cost.chargeTraversal(reader);
        Set<Schema> writerTypes = cost.chargeTraversal(writer);
        if (writer.equals(reader)) {
            return List.of();
        }
        // A consumer applies the aliases, and its resolver applies them again.
        cost.chargeAliases(readerTypes, writerTypes);
        Schema renamed = Schema.applyAliases(writer, reader);
        if (renamed != writer) {
            cost.chargeAliases(readerTypes, cost.chargeTraversal(renamed));
            ComparisonCost.charge(reader, Schema.applyAliases(renamed, reader), budget);
        }
        long checkerSteps = ComparisonCost.charge(reader, writer, budget);
        List<Incompatibility> found =
                ResolutionReport.create(reader, writer, renamed, rootPath, budget);
        if (found.stream().anyMatch(Incompatibility::preventsRegistration)) {
            return found;
        }
        budget.spend(checkerSteps);
        List<Incompatibility> refused =
                SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                        .getResult()
                        .getIncompatibilities()
                        .stream()
                        .limit(SchemaLimits.MAX_INCOMPATIBILITIES)
                        .map(
                                finding ->
                                        CompatibilityRule.valueOf(finding.getType().name())
                                                .at(
                                                        rootPath,
                                                        "The schemas differ at %s: %s."
                                                                .formatted(
                                                                        finding.getLocation(),
                                                                        finding.getMessage())))
                        .toList();
        return refused.isEmpty() ? found : refused;
    }
}
