// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Field;
import dev.weir.schema.avro.AvroType.Kind;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Checks that a reader's schema can read all data of a writer's, by Avro's schema resolution.
///
/// Apache Avro's own checker recurses without a limit, and accepts some changes on which consumers
/// fail or read other values. This one queues each pair of named types once, so cycles end and long
/// chains need no stack. Not thread-safe.
final class CompatibilityChecker {

    private static final int PAIR_STEPS = 16;

    private record Path(@Nullable Path parent, String segment) {

        String text() {
            Deque<String> segments = new ArrayDeque<>();
            Path path = this;
            for (; path != null && segments.size() < SchemaLimits.MAX_DEPTH; path = path.parent) {
                segments.push(path.segment);
            }
            String text = String.join(".", segments).replace(".[]", "[]");
            return SchemaLimits.abbreviate(path == null ? text : "..." + text);
        }
    }

    private record Pair(AvroType reader, AvroType writer) {}

    private record Comparison(AvroType reader, AvroType writer, Path path) {}

    private final TypeMatcher matcher;
    private final WorkBudget budget;
    private final Set<Pair> queued = new HashSet<>();
    private final Deque<Comparison> pending = new ArrayDeque<>();
    private final List<Incompatibility> found = new ArrayList<>();

    private CompatibilityChecker(AvroType reader, WorkBudget budget) {
        this.matcher = new TypeMatcher(reader, budget);
        this.budget = budget;
    }

    static List<Incompatibility> check(AvroType reader, AvroType writer, WorkBudget budget) {
        CompatibilityChecker checker = new CompatibilityChecker(reader, budget);
        checker.compare(reader, writer, new Path(null, reader.rootPath()));
        while (!checker.pending.isEmpty() && !checker.isFull()) {
            Comparison next = checker.pending.remove();
            checker.compareNamed(next.reader(), next.writer(), next.path());
        }
        return List.copyOf(checker.found);
    }

    private void compare(AvroType reader, AvroType writer, Path path) {
        if (isFull()) {
            return;
        }
        budget.spend(TypeMatcher.lookupSteps(writer.label()));
        if (writer.kind == Kind.UNION || reader.kind == Kind.UNION) {
            compareBranches(reader, writer, path);
        } else if (reader.kind != writer.kind
                && !TypeMatcher.isPromotable(reader.kind, writer.kind)) {
            report(
                    path,
                    "TYPE_MISMATCH",
                    difference("type", describe(reader), describe(writer)),
                    "Keep the type, use a union of both types in the reader's schema, or add a new"
                            + " field with a default.");
        } else if (reader.kind.isNamed()) {
            if (queued.add(new Pair(reader, writer))) {
                budget.spend(PAIR_STEPS);
                pending.add(new Comparison(reader, writer, path));
            }
        } else if (reader.kind.isPrimitive()) {
            compareLogicalTypes(reader, writer, path);
        } else {
            compare(reader.children[0], writer.children[0], new Path(path, "[]"));
        }
    }

    /// Compares two types of which at least one is a union.
    private void compareBranches(AvroType reader, AvroType writer, Path path) {
        List<AvroType> branches =
                writer.kind == Kind.UNION ? List.of(writer.children) : List.of(writer);
        boolean byPosition = writer.kind == Kind.UNION && matcher.matchByPosition(reader, writer);
        Set<String> names = new HashSet<>();
        Set<AvroType> usedRecords = new HashSet<>();
        for (int i = 0; i < branches.size(); i++) {
            AvroType branch = branches.get(i);
            String name = matcher.renamed(branch).full();
            if (branch.kind.isNamed() && !names.add(name)) {
                reportAmbiguousAlias(
                        path, "gives two types of the writer's union the name " + name);
            }
            AvroType target = reader;
            if (reader.kind == Kind.UNION) {
                target = byPosition ? reader.children[i] : matcher.branchFor(reader, branch);
            }
            if (target == null) {
                report(
                        path,
                        "MISSING_UNION_BRANCH",
                        "The union in the reader's schema lacks the writer's type "
                                + branch.label()
                                + ".",
                        "Keep the type in the reader's union, or give a renamed type its old full"
                            + " name as an alias.");
                continue;
            }
            if (reader.kind == Kind.UNION && target.kind == Kind.RECORD) {
                usedRecords.add(target);
            }
            compare(target, branch, path);
        }
        checkAddedRecords(reader, usedRecords, path);
    }

    /// Checks the defaults of the records that a union adds before those that the writer uses. Java
    /// consumers try these records first, and fail on an invalid default.
    private void checkAddedRecords(AvroType union, Set<AvroType> usedRecords, Path path) {
        for (int i = 0, left = usedRecords.size(); left > 0; i++) {
            AvroType branch = union.children[i];
            budget.spend(1 + branch.fields.size());
            if (usedRecords.contains(branch)) {
                left--;
                continue;
            }
            for (Field field : branch.fields) {
                if (field.defaultValue() != null) {
                    checkDefault(field, new Path(path, field.name()));
                }
            }
        }
    }

    private void compareNamed(AvroType reader, AvroType writer, Path path) {
        if (!matcher.namesMatch(reader, writer)) {
            reportNameMismatch(reader, writer, path);
        }
        if (reader.kind == Kind.RECORD) {
            compareFields(reader, writer, path);
        } else if (reader.kind == Kind.ENUM) {
            compareSymbols(reader, writer, path);
        } else if (reader.fixedBytes != writer.fixedBytes) {
            report(
                    path,
                    "FIXED_SIZE_MISMATCH",
                    difference("size in bytes", reader.fixedBytes, writer.fixedBytes),
                    "Keep the size, or add a new field with a default.");
        } else {
            compareLogicalTypes(reader, writer, path);
        }
    }

    private void compareFields(AvroType reader, AvroType writer, Path recordPath) {
        Set<Integer> used = new HashSet<>();
        for (Field field : reader.fields) {
            Path path = new Path(recordPath, field.name());
            int index = findField(field, writer, path);
            if (index < 0) {
                checkDefault(field, path);
                continue;
            }
            Field written = writer.fields.get(index);
            if (!used.add(index)) {
                reportAmbiguousAlias(
                        path, "maps the writer's field " + written.name() + " to two fields");
            }
            // Consumers apply a field's aliases only to a record with the same full name.
            if (!written.name().equals(field.name())
                    && !matcher.renamed(writer).equals(reader.name)) {
                reportNameMismatch(reader, writer, recordPath);
            }
            compare(field.type(), written.type(), path);
        }
    }

    /// Returns the position of the writer's field with the name or an alias of `field`, or -1.
    private int findField(Field field, AvroType writer, Path path) {
        budget.spend(TypeMatcher.lookupSteps(field.name()));
        int index = writer.indexOf(field.name());
        for (String alias : field.aliases()) {
            budget.spend(TypeMatcher.lookupSteps(alias));
            int aliased = writer.indexOf(alias);
            if (index < 0) {
                index = aliased;
            } else if (aliased >= 0 && aliased != index) {
                reportAmbiguousAlias(path, "maps two of the writer's fields to " + field.name());
            }
        }
        return index;
    }

    private void checkDefault(Field field, Path path) {
        if (field.defaultValue() == null) {
            report(
                    path,
                    "READER_FIELD_MISSING_DEFAULT_VALUE",
                    "The field "
                            + field.name()
                            + " has no default in the reader's schema, and is missing from the"
                            + " writer's schema.",
                    "Give the field a default in the reader's schema, or an alias if it was"
                            + " renamed, or keep it in both schemas.");
        } else if (!DefaultValues.isReadable(field.type(), field.defaultValue(), 0, budget)) {
            report(
                    path,
                    "READER_FIELD_INVALID_DEFAULT_VALUE",
                    "The field "
                            + field.name()
                            + " is missing from the writer's schema, and its default in the"
                            + " reader's schema does not match its type.",
                    "Correct the default. In a union, put the default's type first.");
        }
    }

    private void compareSymbols(AvroType reader, AvroType writer, Path path) {
        if (reader.defaultSymbol != null) {
            return;
        }
        List<String> missing = new ArrayList<>();
        for (String symbol : writer.symbols) {
            budget.spend(TypeMatcher.lookupSteps(symbol));
            if (reader.indexOf(symbol) < 0) {
                missing.add(symbol);
            }
        }
        if (!missing.isEmpty()) {
            report(
                    path,
                    "MISSING_ENUM_SYMBOLS",
                    "The enum in the reader's schema lacks the writer's symbols " + missing + ".",
                    "Keep the symbols in both schemas, or give the reader's enum a default.");
        }
    }

    private void compareLogicalTypes(AvroType reader, AvroType writer, Path path) {
        LogicalType read = reader.logicalType;
        LogicalType written = writer.logicalType;
        if (read == null || written == null) {
            return;
        }
        boolean keepsValues =
                switch (read) {
                    case DecimalType decimal ->
                            written instanceof DecimalType other
                                    && decimal.scale() == other.scale()
                                    && decimal.precision() >= other.precision();
                    case TemporalType temporal ->
                            written instanceof TemporalType other && temporal.hasSameUnit(other);
                    case LogicalType.FixedUuid uuid -> uuid.equals(written);
                };
        if (!keepsValues) {
            report(
                    path,
                    "LOGICAL_TYPE_MISMATCH",
                    difference("logical type", read, written),
                    "Keep the logical type, because readers do not convert the values, or add a new"
                            + " field with a default.");
        }
    }

    private void reportNameMismatch(AvroType reader, AvroType writer, Path path) {
        report(
                path,
                "NAME_MISMATCH",
                difference("type's name", reader.label(), writer.label()),
                "Keep the name, or add the alias "
                        + writer.name.namespace()
                        + "."
                        + writer.name.simple()
                        + " to this type, and to no other, in the reader's schema.");
    }

    private void reportAmbiguousAlias(Path path, String effect) {
        report(
                path,
                "AMBIGUOUS_ALIAS",
                "An alias in the reader's schema " + effect + ".",
                "Remove the alias.");
    }

    private static String describe(AvroType type) {
        return type.kind.isNamed() ? type.kind.keyword + " " + type.label() : type.label();
    }

    private static String difference(String attribute, Object reader, Object writer) {
        return "The %s is %s in the reader's schema, but %s in the writer's schema."
                .formatted(attribute, reader, writer);
    }

    private boolean isFull() {
        return found.size() >= SchemaLimits.MAX_INCOMPATIBILITIES;
    }

    private void report(Path path, String rule, String description, String advice) {
        if (!isFull()) {
            found.add(
                    new Incompatibility(
                            path.text(),
                            rule,
                            SchemaLimits.abbreviate(description),
                            SchemaLimits.abbreviate(advice)));
        }
    }
}
