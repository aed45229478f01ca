// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldOptions.OptionRetention;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.OneofDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import kotlin.ranges.IntRange;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/// Converts the syntax tree of the Wire parser library to a descriptor whose type names and options
/// are still as written.
///
/// Wire keeps each kind of declaration in its own list. This class restores the source order,
/// because the positions of map entries and groups among nested types determine message indexes.
final class ElementConverter {
    static final int MAX_FIELD_NUMBER = (1 << 29) - 1;
    private static final Map<String, FieldDescriptorProto.Type> SCALARS =
            Arrays.stream(FieldDescriptor.Type.values())
                    .filter(
                            type ->
                                    type.getJavaType() != JavaType.MESSAGE
                                            && type != FieldDescriptor.Type.ENUM)
                    .collect(
                            Collectors.toUnmodifiableMap(
                                    type -> type.name().toLowerCase(Locale.ROOT),
                                    FieldDescriptor.Type::toProto));

    /// @param oneofIndex -1 outside a oneof
    private record Member(Location location, Object element, int oneofIndex) {}

    private final boolean proto3;
    private final WorkBudget budget;

    private ElementConverter(boolean proto3, WorkBudget budget) {
        this.proto3 = proto3;
        this.budget = budget;
    }

    static FileDescriptorProto convert(ProtoFileElement source, WorkBudget budget)
            throws InvalidSchemaException {
        return new ElementConverter(String.valueOf(source.getSyntax()).equals("proto3"), budget)
                .file(source);
    }

    private FileDescriptorProto file(ProtoFileElement source) throws InvalidSchemaException {
        var file = FileDescriptorProto.newBuilder();
        if (source.getSyntax() != null) {
            file.setSyntax(source.getSyntax().toString());
        }
        if (source.getPackageName() != null) {
            file.setPackage(source.getPackageName());
        }
        for (String name : source.getImports()) {
            file.addDependency(text(name));
        }
        for (String name : source.getPublicImports()) {
            file.addPublicDependency(file.getDependencyCount()).addDependency(text(name));
        }
        for (String name : source.getWeakImports()) {
            file.addWeakDependency(file.getDependencyCount()).addDependency(text(name));
        }
        for (var type : source.getTypes()) {
            if (type instanceof MessageElement message) {
                file.addMessageType(message(message));
            } else {
                file.addEnumType(enumType((EnumElement) type));
            }
        }
        source.getServices().forEach(service -> file.addService(service(service)));
        file.addAllExtension(extensions(source.getExtendDeclarations()));
        if (has(source.getOptions(), "java_string_check_utf8", "true")) {
            file.getOptionsBuilder().setJavaStringCheckUtf8(true);
        }
        OptionText.store(file, source.getOptions(), budget);
        return file.build();
    }

    private DescriptorProto message(MessageElement source) throws InvalidSchemaException {
        var message = DescriptorProto.newBuilder().setName(source.getName());
        var members = new ArrayList<Member>();
        source.getNestedTypes()
                .forEach(type -> members.add(new Member(type.getLocation(), type, -1)));
        collect(members, source.getFields(), source.getGroups(), -1);
        for (var oneof : source.getOneOfs()) {
            collect(members, oneof.getFields(), oneof.getGroups(), message.getOneofDeclCount());
            OptionText.store(
                    message.addOneofDeclBuilder().setName(oneof.getName()),
                    oneof.getOptions(),
                    budget);
        }
        addMembers(message, members);
        addSyntheticOneofs(message);
        addRanges(message, source);
        message.addAllExtension(extensions(source.getExtendDeclarations()));
        if (has(source.getOptions(), "map_entry", "true")) {
            message.getOptionsBuilder().setMapEntry(true);
        }
        OptionText.store(message, source.getOptions(), budget);
        return message.build();
    }

    private static void collect(
            List<Member> members,
            List<FieldElement> fields,
            List<GroupElement> groups,
            int oneofIndex) {
        fields.forEach(field -> members.add(new Member(field.getLocation(), field, oneofIndex)));
        groups.forEach(group -> members.add(new Member(group.getLocation(), group, oneofIndex)));
    }

    private void addMembers(DescriptorProto.Builder message, List<Member> members)
            throws InvalidSchemaException {
        members.sort(
                Comparator.comparingInt((Member member) -> member.location().getLine())
                        .thenComparingInt(member -> member.location().getColumn()));
        for (var member : members) {
            if (member.element() instanceof MessageElement nested) {
                message.addNestedType(message(nested));
            } else if (member.element() instanceof EnumElement nested) {
                message.addEnumType(enumType(nested));
            } else {
                var field =
                        member.element() instanceof GroupElement group
                                ? group(message, group)
                                : field((FieldElement) member.element());
                if (field.getTypeName().startsWith("map<")) {
                    addMapEntry(message, field);
                }
                if (member.oneofIndex() >= 0) {
                    field.setOneofIndex(member.oneofIndex());
                }
                message.addField(field);
            }
        }
    }

    private FieldDescriptorProto.Builder group(DescriptorProto.Builder parent, GroupElement source)
            throws InvalidSchemaException {
        var type = DescriptorProto.newBuilder().setName(source.getName());
        var members = new ArrayList<Member>();
        collect(members, source.getFields(), List.of(), -1);
        addMembers(type, members);
        parent.addNestedType(type);
        return newField(
                        source.getName().toLowerCase(Locale.ROOT),
                        source.getTag(),
                        source.getName())
                .setType(FieldDescriptorProto.Type.TYPE_GROUP)
                .setLabel(label(source.getLabel()));
    }

    private static void addMapEntry(
            DescriptorProto.Builder parent, FieldDescriptorProto.Builder field) {
        String type = field.getTypeName();
        int comma = type.indexOf(", ");
        var entry =
                DescriptorProto.newBuilder()
                        .setName(Literals.mapEntryName(field.getName()))
                        .addField(newField("key", 1, type.substring("map<".length(), comma)))
                        .addField(
                                newField("value", 2, type.substring(comma + 2, type.length() - 1)));
        entry.getOptionsBuilder().setMapEntry(true);
        parent.addNestedType(entry);
        field.setLabel(Label.LABEL_REPEATED).setTypeName(entry.getName());
    }

    /// Gives each `optional` field of proto3 its own oneof, with the name that protoc chooses.
    private void addSyntheticOneofs(DescriptorProto.Builder message) {
        var names = new HashSet<String>();
        message.getFieldList().forEach(field -> names.add(field.getName()));
        message.getOneofDeclList().forEach(oneof -> names.add(oneof.getName()));
        for (int i = 0; i < message.getFieldCount(); i++) {
            var field = message.getField(i);
            if (field.getProto3Optional()) {
                String name = (field.getName().startsWith("_") ? "" : "_") + field.getName();
                while (!names.add(name)) {
                    budget.spend(name.length());
                    name = "X" + name;
                }
                message.setField(i, field.toBuilder().setOneofIndex(message.getOneofDeclCount()));
                message.addOneofDecl(OneofDescriptorProto.newBuilder().setName(name));
            }
        }
    }

    private void addRanges(DescriptorProto.Builder message, MessageElement source) {
        for (var reserved : source.getReserveds()) {
            for (Object value : reserved.getValues()) {
                budget.spend(20);
                if (value instanceof String name) {
                    message.addReservedName(text(name));
                } else {
                    message.addReservedRangeBuilder()
                            .setStart(first(value))
                            .setEnd(last(value) + 1);
                }
            }
        }
        for (var extensions : source.getExtensions()) {
            for (Object value : extensions.getValues()) {
                budget.spend(20);
                var range =
                        message.addExtensionRangeBuilder()
                                .setStart(first(value))
                                .setEnd(last(value) + 1);
                OptionText.store(range, extensions.getOptions(), budget);
            }
        }
    }

    private List<FieldDescriptorProto> extensions(List<ExtendElement> blocks)
            throws InvalidSchemaException {
        var fields = new ArrayList<FieldDescriptorProto>();
        for (var block : blocks) {
            for (var field : block.getFields()) {
                fields.add(field(field).setExtendee(block.getName()).build());
            }
        }
        return fields;
    }

    private FieldDescriptorProto.Builder field(FieldElement source) throws InvalidSchemaException {
        var field =
                newField(source.getName(), source.getTag(), source.getType())
                        .setLabel(label(source.getLabel()));
        if (proto3 && source.getLabel() != null && field.getLabel() == Label.LABEL_OPTIONAL) {
            field.setProto3Optional(true);
        }
        if (source.getJsonName() != null) {
            field.setJsonName(text(source.getJsonName()));
        }
        String value = source.getDefaultValue();
        if (value != null) {
            if (source.getType().equals("bool")
                    && !value.equals("true")
                    && !value.equals("false")) {
                throw new InvalidSchemaException(
                        source.getName() + ": the default must be true or false");
            }
            field.setDefaultValue(
                    source.getType().equals("bytes")
                            ? Literals.escape(Literals.fromByteChars(value))
                            : text(value));
        }
        // These options are needed to encode other options, so they are interpreted at once.
        boolean packed = has(source.getOptions(), "packed", "true");
        if (packed || has(source.getOptions(), "packed", "false")) {
            field.getOptionsBuilder().setPacked(packed);
        }
        if (has(source.getOptions(), "retention", "RETENTION_SOURCE")) {
            field.getOptionsBuilder().setRetention(OptionRetention.RETENTION_SOURCE);
        }
        OptionText.store(field, source.getOptions(), budget);
        return field;
    }

    private static FieldDescriptorProto.Builder newField(String name, int number, String type) {
        var field =
                FieldDescriptorProto.newBuilder()
                        .setName(name)
                        .setNumber(number)
                        .setLabel(Label.LABEL_OPTIONAL);
        var scalar = SCALARS.get(type);
        return scalar == null ? field.setTypeName(type) : field.setType(scalar);
    }

    private EnumDescriptorProto enumType(EnumElement source) {
        var type = EnumDescriptorProto.newBuilder().setName(source.getName());
        for (var constant : source.getConstants()) {
            var value =
                    EnumValueDescriptorProto.newBuilder()
                            .setName(constant.getName())
                            .setNumber(constant.getTag());
            OptionText.store(value, constant.getOptions(), budget);
            type.addValue(value);
        }
        for (var reserved : source.getReserveds()) {
            for (Object value : reserved.getValues()) {
                budget.spend(20);
                if (value instanceof String name) {
                    type.addReservedName(text(name));
                } else {
                    // Wire reads "max" as the highest field number, also in an enum.
                    boolean toMax = value instanceof IntRange && last(value) == MAX_FIELD_NUMBER;
                    type.addReservedRangeBuilder()
                            .setStart(first(value))
                            .setEnd(toMax ? Integer.MAX_VALUE : last(value));
                }
            }
        }
        if (has(source.getOptions(), "allow_alias", "true")) {
            type.getOptionsBuilder().setAllowAlias(true);
        }
        OptionText.store(type, source.getOptions(), budget);
        return type.build();
    }

    private ServiceDescriptorProto service(ServiceElement source) {
        var service = ServiceDescriptorProto.newBuilder().setName(source.getName());
        for (var rpc : source.getRpcs()) {
            var method =
                    service.addMethodBuilder()
                            .setName(rpc.getName())
                            .setInputType(rpc.getRequestType())
                            .setOutputType(rpc.getResponseType());
            if (rpc.getRequestStreaming()) {
                method.setClientStreaming(true);
            }
            if (rpc.getResponseStreaming()) {
                method.setServerStreaming(true);
            }
            OptionText.store(method, rpc.getOptions(), budget);
        }
        OptionText.store(service, source.getOptions(), budget);
        return service.build();
    }

    private static boolean has(List<OptionElement> options, String name, String value) {
        return !options.isEmpty()
                && options.stream()
                        .anyMatch(
                                option ->
                                        !option.isParenthesized()
                                                && option.getName().equals(name)
                                                && option.getValue().equals(value));
    }

    private static Label label(@Nullable Enum<?> label) {
        return label == null ? Label.LABEL_OPTIONAL : Label.valueOf("LABEL_" + label.name());
    }

    private static String text(String byteChars) {
        return Literals.fromByteChars(byteChars).toStringUtf8();
    }

    private static int first(Object numbers) {
        return numbers instanceof IntRange range ? range.getFirst() : (Integer) numbers;
    }

    private static int last(Object numbers) {
        return numbers instanceof IntRange range ? range.getLast() : (Integer) numbers;
    }
}
