// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;

import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Compares a reader's schema with a writer's: messages by name, and their fields by number.
///
/// Imported types are compared if a field uses them, because a reference can change to another
/// version. Pairs of types wait in a queue, so a long chain of types needs no recursion.
final class CompatibilityChecker {

    private record Pair(Descriptor reader, Descriptor writer) {}

    private final TypeIndex readerTypes;
    private final TypeIndex writerTypes;
    private final WorkBudget budget;
    private final Set<Pair> visited = new HashSet<>();
    private final Deque<Pair> pending = new ArrayDeque<>();
    private final List<Incompatibility> found = new ArrayList<>();

    CompatibilityChecker(TypeIndex readerTypes, TypeIndex writerTypes, WorkBudget budget) {
        this.readerTypes = readerTypes;
        this.writerTypes = writerTypes;
        this.budget = budget;
    }

    List<Incompatibility> check(FileDescriptor reader, FileDescriptor writer) {
        if (!reader.getPackage().equals(writer.getPackage())) {
            report(
                    CompatibilityRule.PACKAGE_CHANGED,
                    "package",
                    difference("package", reader.getPackage(), writer.getPackage()));
            return List.copyOf(found);
        }
        declarations(MessageIndexes.topLevelTypes(reader), MessageIndexes.topLevelTypes(writer));
        while (!pending.isEmpty() && found.size() < SchemaLimits.MAX_INCOMPATIBILITIES) {
            var pair = pending.remove();
            message(pair.reader(), pair.writer());
        }
        return List.copyOf(found);
    }

    private void declarations(List<Descriptor> readers, List<Descriptor> writers) {
        budget.spend(8L * (readers.size() + writers.size()));
        var byName = new HashMap<String, Descriptor>();
        readers.forEach(type -> byName.put(type.getFullName(), type));
        for (var writer : writers) {
            if (writer.getOptions().getMapEntry()) {
                continue;
            }
            var reader = byName.get(writer.getFullName());
            if (reader == null) {
                report(
                        CompatibilityRule.MESSAGE_REMOVED,
                        writer.getFullName(),
                        "The reader's schema lacks this message of the writer's schema.");
            } else {
                enqueue(reader, writer);
                declarations(reader.getNestedTypes(), writer.getNestedTypes());
            }
        }
    }

    private void enqueue(Descriptor reader, Descriptor writer) {
        budget.spend(10);
        var pair = new Pair(reader, writer);
        if (visited.add(pair)) {
            pending.add(pair);
        }
    }

    private void message(Descriptor reader, Descriptor writer) {
        var writerFields = new ArrayList<>(writer.getFields());
        writerFields.addAll(writerTypes.extensions(writer).values());
        budget.spend(8L * (reader.getFields().size() + writerFields.size()));
        for (var written : writerFields) {
            var read = readerTypes.field(reader, written.getNumber());
            if (read != null) {
                field(read, written);
            } else if (written.isRequired()) {
                report(
                        CompatibilityRule.REQUIRED_FIELD_REMOVED,
                        written.getFullName(),
                        "The reader's schema lacks this required field of the writer's schema.");
            }
        }
        for (var read : reader.getFields()) {
            var written = writer.findFieldByNumber(read.getNumber());
            if (read.isRequired() && (written == null || !written.isRequired())) {
                report(
                        CompatibilityRule.REQUIRED_FIELD_ADDED,
                        read.getFullName(),
                        "The reader's schema requires this field, but the writer's does not.");
            }
        }
        var writerOneofs = new HashMap<String, OneofDescriptor>();
        writer.getRealOneofs().forEach(oneof -> writerOneofs.put(oneof.getName(), oneof));
        reader.getRealOneofs()
                .forEach(oneof -> oneof(oneof, writerOneofs.get(oneof.getName()), writer));
    }

    private void field(FieldDescriptor read, FieldDescriptor written) {
        boolean isMessage = read.getJavaType() == JavaType.MESSAGE;
        if (encoding(read) != encoding(written)) {
            boolean scalars = !isMessage && written.getJavaType() != JavaType.MESSAGE;
            reportType(
                    scalars
                            ? CompatibilityRule.FIELD_SCALAR_KIND_CHANGED
                            : CompatibilityRule.FIELD_KIND_CHANGED,
                    read,
                    written);
        } else if (isMessage) {
            if ((read.isMapField() && written.isMapField())
                    || Literals.typeName(read).equals(Literals.typeName(written))) {
                enqueue(read.getMessageType(), written.getMessageType());
            } else {
                reportType(CompatibilityRule.FIELD_NAMED_TYPE_CHANGED, read, written);
            }
        } else if (written.getType() == FieldDescriptor.Type.BYTES
                && PayloadValidator.requiresUtf8(read)) {
            report(
                    CompatibilityRule.FIELD_SCALAR_KIND_CHANGED,
                    read.getFullName(),
                    "The reader's schema requires UTF-8, but the writer's allows any bytes.");
        } else if (read.isPackable() != written.isPackable()) {
            report(
                    CompatibilityRule.FIELD_NUMERIC_LABEL_CHANGED,
                    read.getFullName(),
                    "The numeric field is repeated only in the "
                            + (read.isRepeated() ? "reader's" : "writer's")
                            + " schema.");
        } else if (read.isRequired() && read.getType() == FieldDescriptor.Type.ENUM) {
            requiredEnum(read, written);
        }
    }

    /// Checks a required enum field, which a parser treats as missing if its value is unknown.
    private void requiredEnum(FieldDescriptor read, FieldDescriptor written) {
        if (written.getType() != FieldDescriptor.Type.ENUM) {
            reportType(CompatibilityRule.FIELD_SCALAR_KIND_CHANGED, read, written);
            return;
        }
        for (var value : written.getEnumType().getValues()) {
            budget.spend(1);
            if (read.getEnumType().findValueByNumber(value.getNumber()) == null) {
                report(
                        CompatibilityRule.ENUM_CONST_REMOVED,
                        read.getFullName(),
                        "The reader's schema requires this field, but lacks the value "
                                + value.getName()
                                + " of the writer's schema.");
                return;
            }
        }
    }

    /// @param previous the writer's oneof with the same name
    private void oneof(
            OneofDescriptor oneof, @Nullable OneofDescriptor previous, Descriptor writer) {
        // The fields and oneofs of the writer that can be set at the same time.
        var sources = new HashSet<GenericDescriptor>();
        for (var read : oneof.getFields()) {
            var written = writerTypes.field(writer, read.getNumber());
            if (written == null) {
                continue;
            }
            var source = written.getRealContainingOneof();
            sources.add(source == null ? written : source);
            if (previous != null && !previous.equals(source)) {
                report(
                        CompatibilityRule.FIELD_MOVED_TO_EXISTING_ONEOF,
                        read.getFullName(),
                        "The field is in the oneof "
                                + oneof.getName()
                                + " only in the reader's schema.");
            }
        }
        if (previous != null) {
            for (var written : previous.getFields()) {
                var read = oneof.getContainingType().findFieldByNumber(written.getNumber());
                if (read == null || !oneof.equals(read.getRealContainingOneof())) {
                    report(
                            CompatibilityRule.ONEOF_FIELD_REMOVED,
                            written.getFullName(),
                            "The field is in the oneof "
                                    + oneof.getName()
                                    + " only in the writer's schema.");
                }
            }
        } else if (sources.size() > 1) {
            report(
                    CompatibilityRule.MULTIPLE_FIELDS_MOVED_TO_ONEOF,
                    oneof.getFullName(),
                    "The writer's schema allows several fields of this oneof to be set at once.");
        }
    }

    /// Returns one representative for each group of types that can read each other's values.
    private static FieldDescriptor.Type encoding(FieldDescriptor field) {
        return switch (field.getType()) {
            case INT32, UINT32, UINT64, BOOL, ENUM -> FieldDescriptor.Type.INT64;
            case SINT32 -> FieldDescriptor.Type.SINT64;
            case SFIXED32 -> FieldDescriptor.Type.FIXED32;
            case SFIXED64 -> FieldDescriptor.Type.FIXED64;
            case STRING -> FieldDescriptor.Type.BYTES;
            default -> field.getType();
        };
    }

    private void reportType(CompatibilityRule rule, FieldDescriptor read, FieldDescriptor written) {
        report(
                rule,
                read.getFullName(),
                difference("type of field " + read.getNumber(), describe(read), describe(written)));
    }

    private static String describe(FieldDescriptor field) {
        return (field.getType() == FieldDescriptor.Type.GROUP ? "group " : "")
                + Literals.typeName(field);
    }

    private static String difference(String subject, String reader, String writer) {
        return "The %s is \"%s\" in the reader's schema and \"%s\" in the writer's schema."
                .formatted(subject, reader, writer);
    }

    private void report(CompatibilityRule rule, String path, String description) {
        if (found.size() < SchemaLimits.MAX_INCOMPATIBILITIES) {
            found.add(rule.at(path, description));
        }
    }
}
