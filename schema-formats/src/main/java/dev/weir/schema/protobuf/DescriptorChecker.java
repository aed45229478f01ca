// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Checks a descriptor before protobuf-java resolves it, and charges for that work.
///
/// The library assumes that protoc has checked its input. This class adds the rules without which
/// the libraries of other languages could not load the schema. It also refuses the features of
/// editions, which the library would keep in a static cache.
final class DescriptorChecker {
    private static final int MAX_MESSAGE_DEPTH = 64;
    private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_]\\w*");

    private final boolean proto3;
    private final int fileCount;
    private final WorkBudget budget;

    private DescriptorChecker(boolean proto3, int fileCount, WorkBudget budget) {
        this.proto3 = proto3;
        this.fileCount = fileCount;
        this.budget = budget;
    }

    /// @param fileCount the number of files in which the library may look for a name
    static void check(FileDescriptorProto file, int fileCount, WorkBudget budget)
            throws InvalidSchemaException {
        new DescriptorChecker(file.getSyntax().equals("proto3"), fileCount, budget).file(file);
    }

    private void file(FileDescriptorProto file) throws InvalidSchemaException {
        refuseEditions(
                file.hasEdition()
                        || file.getOptions().hasFeatures()
                        || !Set.of("", "proto2", "proto3").contains(file.getSyntax()));
        require(
                file.getPublicDependencyCount() + file.getWeakDependencyCount()
                        <= file.getDependencyCount(),
                "imports",
                "a file is imported twice");
        String scope = "";
        if (!file.getPackage().isEmpty()) {
            for (String part : file.getPackage().split("\\.", SchemaLimits.MAX_DEPTH)) {
                scope = declare(scope, part, false);
                // Each file that imports this one repeats the parts of its package.
                budget.spend(10L * scope.length());
            }
        }
        members(
                scope,
                file.getMessageTypeList(),
                file.getEnumTypeList(),
                file.getExtensionList(),
                0);
        for (var service : file.getServiceList()) {
            String name = declare(scope, service.getName(), service.getOptions().hasFeatures());
            for (var method : service.getMethodList()) {
                declare(name, method.getName(), method.getOptions().hasFeatures());
                chargeLookup(name, method.getInputType());
                chargeLookup(name, method.getOutputType());
            }
        }
    }

    private void members(
            String scope,
            List<DescriptorProto> messages,
            List<EnumDescriptorProto> enums,
            List<FieldDescriptorProto> extensions,
            int depth)
            throws InvalidSchemaException {
        require(
                depth <= MAX_MESSAGE_DEPTH,
                scope,
                "the nesting of messages is deeper than " + MAX_MESSAGE_DEPTH + " levels");
        for (var message : messages) {
            message(scope, message, depth + 1);
        }
        for (var type : enums) {
            enumType(scope, type);
        }
        for (var extension : extensions) {
            String name = field(scope, extension);
            require(
                    extension.getLabel() != Label.LABEL_REQUIRED,
                    name,
                    "an extension cannot be required");
        }
    }

    private void message(String scope, DescriptorProto message, int depth)
            throws InvalidSchemaException {
        String name = declare(scope, message.getName(), message.getOptions().hasFeatures());
        budget.spend(60);
        var ranges = new TreeMap<Integer, Integer>();
        for (var range : message.getReservedRangeList()) {
            addFieldRange(ranges, name, range.getStart(), range.getEnd() - 1);
        }
        for (var range : message.getExtensionRangeList()) {
            addFieldRange(ranges, name, range.getStart(), range.getEnd() - 1);
        }
        var reservedNames = new HashSet<>(message.getReservedNameList());
        var names = new HashSet<String>();
        var usedOneofs = new HashSet<Integer>();
        for (var field : message.getFieldList()) {
            String fieldName = field(name, field);
            addFieldRange(ranges, fieldName, field.getNumber(), field.getNumber());
            require(!reservedNames.contains(field.getName()), fieldName, "the name is reserved");
            if (field.hasOneofIndex()) {
                require(
                        field.getLabel() == Label.LABEL_OPTIONAL,
                        fieldName,
                        "a field of a oneof cannot be repeated, required or a map");
                usedOneofs.add(field.getOneofIndex());
            }
        }
        for (int i = 0; i < message.getOneofDeclCount(); i++) {
            var oneof = message.getOneofDecl(i);
            String oneofName = declare(name, oneof.getName(), oneof.getOptions().hasFeatures());
            require(names.add(oneof.getName()), oneofName, "the name is already defined");
            require(usedOneofs.contains(i), oneofName, "a oneof needs at least one field");
        }
        require(
                !message.getOptions().getMapEntry() || isValidMapEntry(message),
                name,
                "a map entry must consist of key = 1, which is an integer, bool or string, and"
                        + " value = 2");
        members(
                name,
                message.getNestedTypeList(),
                message.getEnumTypeList(),
                message.getExtensionList(),
                depth);
    }

    private static boolean isValidMapEntry(DescriptorProto entry) {
        if (entry.getFieldCount() != 2
                || entry.getNestedTypeCount()
                                + entry.getEnumTypeCount()
                                + entry.getExtensionCount()
                                + entry.getExtensionRangeCount()
                        > 0) {
            return false;
        }
        var key = entry.getField(0);
        return isEntryField(key, "key", 1)
                && isEntryField(entry.getField(1), "value", 2)
                && key.hasType()
                && Set.of(JavaType.INT, JavaType.LONG, JavaType.BOOLEAN, JavaType.STRING)
                        .contains(FieldDescriptor.Type.valueOf(key.getType()).getJavaType());
    }

    private static boolean isEntryField(FieldDescriptorProto field, String name, int number) {
        return field.getName().equals(name)
                && field.getNumber() == number
                && field.getLabel() == Label.LABEL_OPTIONAL
                && !field.hasDefaultValue();
    }

    private String field(String scope, FieldDescriptorProto field) throws InvalidSchemaException {
        String name = declare(scope, field.getName(), field.getOptions().hasFeatures());
        chargeLookup(name, field.getTypeName());
        chargeLookup(name, field.getExtendee());
        FieldDescriptor.Type type = FieldDescriptor.Type.valueOf(field.getType());
        require(field.hasType() || field.hasTypeName(), name, "the field has no type");
        require(
                !proto3 || (type != FieldDescriptor.Type.GROUP && !field.hasDefaultValue()),
                name,
                "proto3 has neither groups nor explicit defaults");
        if (field.hasDefaultValue()) {
            int chars = field.getDefaultValue().length();
            budget.spend(
                    chars
                            + (type == FieldDescriptor.Type.DOUBLE
                                            || type == FieldDescriptor.Type.FLOAT
                                    ? 200L
                                    : 0));
            require(
                    type == FieldDescriptor.Type.STRING
                            || type == FieldDescriptor.Type.BYTES
                            || chars <= TextParser.MAX_WORD_CHARS,
                    name,
                    "the default is too long");
        }
        return name;
    }

    private void enumType(String scope, EnumDescriptorProto type) throws InvalidSchemaException {
        String name = declare(scope, type.getName(), type.getOptions().hasFeatures());
        var ranges = new TreeMap<Integer, Integer>();
        for (var range : type.getReservedRangeList()) {
            addRange(ranges, name, range.getStart(), range.getEnd());
        }
        var reservedNames = new HashSet<>(type.getReservedNameList());
        var numbers = new HashSet<Integer>();
        for (var value : type.getValueList()) {
            String valueName = declare(name, value.getName(), value.getOptions().hasFeatures());
            require(!reservedNames.contains(value.getName()), valueName, "the name is reserved");
            if (numbers.add(value.getNumber()) || !type.getOptions().getAllowAlias()) {
                addRange(ranges, valueName, value.getNumber(), value.getNumber());
            }
        }
        // Confluent's normalization sorts negative values before 0, so 0 need not be the first.
        require(!proto3 || numbers.contains(0), name, "an enum of proto3 needs the value 0");
    }

    private void addFieldRange(
            NavigableMap<Integer, Integer> ranges, String name, int first, int last)
            throws InvalidSchemaException {
        require(
                first > 0 && last <= ElementConverter.MAX_FIELD_NUMBER,
                name,
                "field numbers must be from 1 to " + ElementConverter.MAX_FIELD_NUMBER);
        addRange(ranges, name, first, last);
    }

    private void addRange(NavigableMap<Integer, Integer> ranges, String name, int first, int last)
            throws InvalidSchemaException {
        budget.spend(4);
        require(first <= last, name, "a range ends before it starts");
        var previous = ranges.floorEntry(last);
        if (previous != null && previous.getValue() >= first) {
            throw new InvalidSchemaException(
                    name
                            + ": the number "
                            + Math.max(first, previous.getKey())
                            + " is already used or reserved");
        }
        ranges.put(first, last);
    }

    /// Returns the full name of a declaration.
    private String declare(String scope, String name, boolean hasFeatures)
            throws InvalidSchemaException {
        refuseEditions(hasFeatures);
        String fullName = scope.isEmpty() ? name : scope + "." + name;
        budget.spend(36 + fullName.length() / 8);
        require(
                fullName.length() < TextParser.MAX_WORD_CHARS,
                fullName,
                "a full name must have fewer than " + TextParser.MAX_WORD_CHARS + " characters");
        require(IDENTIFIER.matcher(name).matches(), fullName, "the name is not a valid identifier");
        return fullName;
    }

    /// Charges for a search in every enclosing scope of every file.
    private void chargeLookup(String scope, String name) {
        if (!name.isEmpty()) {
            long scopes =
                    name.startsWith(".") ? 1 : 1 + scope.chars().filter(c -> c == '.').count();
            budget.spend(scopes * (1 + fileCount / 4 + (scope.length() + name.length()) / 32));
        }
    }

    static void refuseEditions(boolean used) throws InvalidSchemaException {
        if (used) {
            throw new InvalidSchemaException(
                    "Protobuf editions and their features are not supported; use proto2 or proto3");
        }
    }

    private static void require(boolean condition, String name, String reason)
            throws InvalidSchemaException {
        if (!condition) {
            throw new InvalidSchemaException(name + ": " + reason);
        }
    }
}
