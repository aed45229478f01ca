// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.WorkBudget;

import org.apache.avro.Schema;
import org.apache.avro.Schema.SeenPair;
import org.apache.avro.SchemaCompatibility;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Charges a work budget in advance for the pairs of types that Apache Avro's resolver and checker
/// can visit. Not thread-safe.
///
/// Both try each branch of a union against each other branch. The checker also copies the findings
/// of a record once for each use of it, so their number can double with each level of a small
/// schema.
final class ComparisonCost {

    private static final int PAIR_STEPS = 12;
    private static final long IN_PROGRESS = -1;

    private record Branches(Schema reader, Schema writer) {}

    private final WorkBudget budget;
    private final Map<SeenPair, Long> findingsByRecords = new HashMap<>();
    private final Set<SeenPair> queued = new HashSet<>();
    private final Deque<Branches> pending = new ArrayDeque<>();
    private long cycles;
    private long copySteps;

    private ComparisonCost(WorkBudget budget) {
        this.budget = budget;
    }

    /// Charges for the pairs, and returns the further steps that only the checker needs.
    static long charge(Schema reader, Schema writer, WorkBudget budget) {
        ComparisonCost cost = new ComparisonCost(budget);
        cost.pending.add(new Branches(reader, writer));
        while (!cost.pending.isEmpty()) {
            Branches next = cost.pending.remove();
            cost.visit(next.reader(), next.writer(), 0);
        }
        return cost.copySteps;
    }

    /// Returns the most findings that the checker can have for a pair.
    private long visit(Schema reader, Schema writer, int depth) {
        budget.spend(PAIR_STEPS);
        if (writer.isUnion()) {
            chargeEquivalence(reader, writer, new HashSet<>());
            long findings = 0;
            for (Schema branch : writer.getTypes()) {
                findings = merge(findings, visit(reader, branch, depth + 1));
            }
            return findings;
        }
        if (reader.isUnion()) {
            return visitBranches(reader, writer, depth);
        }
        if (reader.getType() != writer.getType()) {
            return finding(depth);
        }
        if (SchemaTypes.isNamed(reader)) {
            budget.spend(
                    LibraryCost.steps(reader.getAliases()) + writer.getFullName().length() / 8);
        }
        return switch (reader.getType()) {
            case RECORD -> visitRecords(reader, writer, depth + 1);
            case ARRAY ->
                    merge(0, visit(reader.getElementType(), writer.getElementType(), depth + 1));
            case MAP -> merge(0, visit(reader.getValueType(), writer.getValueType(), depth + 1));
            case ENUM -> {
                long readerSteps = LibraryCost.steps(reader.getEnumSymbols());
                budget.spend(
                        readerSteps
                                + LibraryCost.steps(writer.getEnumSymbols())
                                        * (8 + readerSteps / 8));
                yield finding(depth) + finding(depth);
            }
            case FIXED -> finding(depth) + finding(depth);
            default -> 0;
        };
    }

    /// The findings inside a branch are discarded, so the branch is visited separately.
    private long visitBranches(Schema union, Schema writer, int depth) {
        for (Schema branch : union.getTypes()) {
            budget.spend(PAIR_STEPS + SchemaTypes.fields(writer).size() / 8);
            if (branch.getType() != writer.getType()) {
                finding(0);
            } else if (writer.getType() == Schema.Type.ENUM
                    || queued.add(new SeenPair(branch, writer))) {
                pending.add(new Branches(branch, writer));
            }
        }
        boolean isScalar = !SchemaTypes.isNamed(writer) && SchemaTypes.children(writer).isEmpty();
        Integer index = union.getIndexNamed(writer.getFullName());
        return isScalar && index != null ? 0 : finding(depth);
    }

    private long visitRecords(Schema reader, Schema writer, int depth) {
        SeenPair pair = new SeenPair(reader, writer);
        Long known = findingsByRecords.putIfAbsent(pair, IN_PROGRESS);
        if (known != null) {
            cycles += known == IN_PROGRESS ? 1 : 0;
            return Math.max(0, known);
        }
        long cyclesBefore = cycles;
        long findings = SchemaCompatibility.schemaNameEquals(reader, writer) ? 0 : finding(depth);
        writer.getFields().forEach(field -> budget.spend(3 + LibraryCost.steps(field.name())));
        for (Schema.Field field : reader.getFields()) {
            if (!field.hasDefaultValue() && writer.getField(field.name()) == null) {
                findings = merge(findings, finding(depth));
            }
            List<String> names = new ArrayList<>(field.aliases());
            names.add(field.name());
            for (String name : names) {
                budget.spend(LibraryCost.steps(name));
                Schema.Field written = writer.getField(name);
                if (written != null) {
                    findings = merge(findings, visit(field.schema(), written.schema(), depth));
                }
            }
        }
        // The count in a cycle depends on where the checker enters it, so it cannot be reused.
        if (cycles == cyclesBefore) {
            findingsByRecords.put(pair, findings);
        } else {
            findingsByRecords.remove(pair);
        }
        return findings;
    }

    /// For each union, the resolver tests again whether the two types have the same structure.
    private void chargeEquivalence(Schema reader, Schema writer, Set<SeenPair> visited) {
        budget.spend(1);
        if (reader.getType() != writer.getType()) {
            return;
        }
        if (reader.getType() == Schema.Type.ENUM) {
            budget.spend(LibraryCost.steps(reader.getEnumSymbols()));
        }
        if (SchemaTypes.isNamed(reader)) {
            budget.spend(LibraryCost.steps(reader.getName()));
            if (!reader.getName().equals(writer.getName())
                    || !visited.add(new SeenPair(reader, writer))) {
                return;
            }
        }
        List<Schema> read = SchemaTypes.children(reader);
        List<Schema> written = SchemaTypes.children(writer);
        budget.spend((read.size() + written.size()) / 4);
        SchemaTypes.fields(reader).forEach(field -> budget.spend(field.name().length() / 64));
        for (int i = 0; read.size() == written.size() && i < read.size(); i++) {
            chargeEquivalence(read.get(i), written.get(i), visited);
        }
    }

    /// Counts one finding, which holds a copy of its path.
    private long finding(int depth) {
        copySteps += PAIR_STEPS + 2L * depth;
        return 1;
    }

    private long merge(long findings, long added) {
        copySteps += added + findings / 32;
        return Math.min(findings + added, Integer.MAX_VALUE);
    }
}
