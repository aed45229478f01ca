// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.JsonProperties;
import org.apache.avro.Resolver;
import org.apache.avro.Schema;
import org.apache.avro.Schema.SeenPair;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericData;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs Apache Avro's resolver, which plans how a consumer reads each value, and lists the parts of
/// that plan that fail or change a value. Not thread-safe.
final class ResolutionReport {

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

    /// Checks the defaults that the resolver asks for, also in union branches that it only tries.
    /// The library would build each value, whatever its size.
    private final class DefaultChecker extends GenericData {

        DefaultChecker() {
            // Avoids a search of the class path for conversions.
            super(ClassLoader.getPlatformClassLoader());
        }

        @Override
        public Object getDefaultValue(Schema.Field field) {
            if (!DefaultValues.isReadable(
                    field.schema(), Accessor.defaultValue(field), 0, budget)) {
                invalidDefaults.add(field);
            }
            return JsonProperties.NULL_VALUE;
        }
    }

    private final WorkBudget budget;
    private final Set<Schema.Field> invalidDefaults =
            Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<SeenPair> visited = new HashSet<>();
    private final Set<Incompatibility> found = new LinkedHashSet<>();

    /// The findings that prevent no registration, which must not displace the others.
    private final Set<Incompatibility> tolerated = new LinkedHashSet<>();

    private ResolutionReport(WorkBudget budget) {
        this.budget = budget;
    }

    /// @param renamed the writer's schema after the reader's aliases are applied
    static List<Incompatibility> create(
            Schema reader, Schema writer, Schema renamed, String rootPath, WorkBudget budget) {
        ResolutionReport report = new ResolutionReport(budget);
        Path root = new Path(null, rootPath);
        report.visit(Resolver.resolve(renamed, reader, report.new DefaultChecker()), writer, root);
        report.invalidDefaults.stream()
                .map(Schema.Field::name)
                .sorted()
                .forEach(name -> report.reportDefault(name, root));
        return Stream.concat(report.found.stream(), report.tolerated.stream())
                .limit(SchemaLimits.MAX_INCOMPATIBILITIES)
                .toList();
    }

    /// @param writer the action's writer type, with its original names
    private void visit(Resolver.Action action, Schema writer, Path path) {
        Schema reader = action.reader;
        if (reader.getType() == writer.getType() && !namesMatch(reader, writer)) {
            reportName(reader, writer, path);
        }
        switch (action) {
            case Resolver.WriterUnion union -> {
                for (int i = 0; i < union.actions.length; i++) {
                    visit(union.actions[i], writer.getTypes().get(i), path);
                }
            }
            case Resolver.ReaderUnion union -> {
                if (namesMatch(union.actualAction.reader, writer)) {
                    visit(union.actualAction, writer, path);
                } else {
                    reportBranch(writer, path);
                }
            }
            case Resolver.Container container ->
                    visit(
                            container.elementAction,
                            SchemaTypes.children(writer).getFirst(),
                            new Path(path, "[]"));
            case Resolver.RecordAdjust _ -> visitFields(action, writer, path);
            case Resolver.EnumAdjust symbols -> {
                List<String> missing =
                        IntStream.range(0, symbols.adjustments.length)
                                .filter(i -> symbols.adjustments[i] < 0)
                                .mapToObj(writer.getEnumSymbols()::get)
                                .toList();
                if (!missing.isEmpty()) {
                    report(
                            path,
                            CompatibilityRule.MISSING_ENUM_SYMBOLS,
                            "The enum in the reader's schema lacks the writer's symbols "
                                    + missing
                                    + ".");
                }
            }
            case Resolver.ErrorAction error -> visitError(error, writer, path);
            default -> compareLogicalTypes(reader, writer, path);
        }
    }

    private void visitError(Resolver.ErrorAction action, Schema writer, Path path) {
        Schema reader = action.reader;
        switch (action.error) {
            case MISSING_REQUIRED_FIELD -> visitFields(action, writer, path);
            case NAMES_DONT_MATCH -> reportName(reader, action.writer, path);
            case NO_MATCHING_BRANCH -> reportBranch(writer, path);
            case SIZES_DONT_MATCH ->
                    report(
                            path,
                            CompatibilityRule.FIXED_SIZE_MISMATCH,
                            difference(
                                    "size in bytes", reader.getFixedSize(), writer.getFixedSize()));
            case INCOMPATIBLE_SCHEMA_TYPES ->
                    report(
                            path,
                            CompatibilityRule.TYPE_MISMATCH,
                            difference("type", describe(reader), describe(writer)));
        }
    }

    private void visitFields(Resolver.Action action, Schema writer, Path recordPath) {
        // Each field of a refused record is resolved separately, which creates new actions.
        Object resolved = action instanceof Resolver.RecordAdjust ? action : action.reader;
        if (!visited.add(new SeenPair(resolved, writer))) {
            return;
        }
        for (Schema.Field field : action.reader.getFields()) {
            Path path = new Path(recordPath, field.name());
            int source = position(action.writer.getField(field.name()));
            if (source != position(SchemaCompatibility.lookupWriterField(writer, field))) {
                // Consumers apply a field's aliases only to a record with the same full name.
                if (action.reader.getFullName().equals(action.writer.getFullName())) {
                    report(
                            path,
                            CompatibilityRule.AMBIGUOUS_ALIAS,
                            "An alias in the reader's schema gives the value of "
                                    + field.name()
                                    + " to another field.");
                } else {
                    reportName(action.reader, writer, recordPath);
                }
            } else if (source >= 0) {
                Schema written = writer.getFields().get(source).schema();
                if (action instanceof Resolver.RecordAdjust record) {
                    visit(record.fieldActions[source], written, path);
                } else if (found.size() < SchemaLimits.MAX_INCOMPATIBILITIES) {
                    visit(
                            resolveField(
                                    field.schema(), action.writer.getFields().get(source).schema()),
                            written,
                            path);
                }
            } else if (!field.hasDefaultValue()) {
                report(
                        path,
                        CompatibilityRule.READER_FIELD_MISSING_DEFAULT_VALUE,
                        "The field "
                                + field.name()
                                + " has no default in the reader's schema, and is missing from the"
                                + " writer's schema.");
            } else if (invalidDefaults.remove(field)) {
                reportDefault(field.name(), path);
            }
        }
    }

    /// The resolver stops at a record's first missing default, and so hides its other problems.
    private Resolver.Action resolveField(Schema reader, Schema renamed) {
        LibraryCost cost = new LibraryCost(budget);
        cost.chargeAliases(cost.chargeTraversal(reader), cost.chargeTraversal(renamed));
        ComparisonCost.charge(reader, renamed, budget);
        return Resolver.resolve(renamed, reader, new DefaultChecker());
    }

    private void compareLogicalTypes(Schema reader, Schema writer, Path path) {
        LogicalType read = LogicalType.of(reader);
        LogicalType written = LogicalType.of(writer);
        if (read == null || written == null) {
            compareMeanings(
                    CompatibilityRule.LOGICAL_TYPE_MISMATCH,
                    encoding(reader),
                    encoding(writer),
                    path);
            compareMeanings(
                    CompatibilityRule.CONNECT_LOGICAL_TYPE_MISMATCH,
                    TimeUnits.of(reader),
                    TimeUnits.of(writer),
                    path);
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
                    CompatibilityRule.LOGICAL_TYPE_MISMATCH,
                    difference("logical type", read, written));
        }
    }

    /// Accepts a type without a meaning, because an annotation may be added or removed.
    private void compareMeanings(
            CompatibilityRule rule, @Nullable String read, @Nullable String written, Path path) {
        if (read != null && written != null && !read.equals(written)) {
            report(path, rule, difference("logical type", read, written));
        }
    }

    /// Returns the meaning of a type's bytes, or null if it is a number or its bytes have none.
    private static @Nullable String encoding(Schema type) {
        return switch (type.getType()) {
            case STRING -> "text";
            case BYTES, FIXED ->
                    type.getLogicalType() == null ? null : type.getLogicalType().getName();
            default -> null;
        };
    }

    private static int position(Schema.@Nullable Field field) {
        return field == null ? -1 : field.pos();
    }

    private static boolean namesMatch(Schema reader, Schema writer) {
        return !SchemaTypes.isNamed(reader) || SchemaCompatibility.schemaNameEquals(reader, writer);
    }

    private void reportName(Schema reader, Schema writer, Path path) {
        report(
                path,
                CompatibilityRule.NAME_MISMATCH,
                difference("type's name", reader.getFullName(), writer.getFullName()));
    }

    private void reportBranch(Schema writer, Path path) {
        report(
                path,
                CompatibilityRule.MISSING_UNION_BRANCH,
                "The union in the reader's schema lacks the writer's type "
                        + writer.getFullName()
                        + ".");
    }

    private void reportDefault(String field, Path path) {
        report(
                path,
                CompatibilityRule.READER_FIELD_INVALID_DEFAULT_VALUE,
                "Consumers need the default of the field "
                        + field
                        + " in the reader's schema, but it does not match its type.");
    }

    private static String describe(Schema type) {
        return type.getType().getName()
                + (SchemaTypes.isNamed(type) ? " " + type.getFullName() : "");
    }

    private static String difference(String attribute, Object reader, Object writer) {
        return "The %s is %s in the reader's schema, but %s in the writer's schema."
                .formatted(attribute, reader, writer);
    }

    private void report(Path path, CompatibilityRule rule, String description) {
        Set<Incompatibility> findings =
                rule == CompatibilityRule.CONNECT_LOGICAL_TYPE_MISMATCH ? tolerated : found;
        if (findings.size() < SchemaLimits.MAX_INCOMPATIBILITIES) {
            // Repeated findings do not fill the list, and a path can be long.
            budget.spend(1000);
            findings.add(rule.at(path.text(), description));
        }
    }
}
