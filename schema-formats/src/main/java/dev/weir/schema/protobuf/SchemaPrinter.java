// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/// Prints a descriptor as `.proto` text, in the layout of Confluent's registry.
///
/// Records name their type by its position, so messages are never reordered. A map or group field
/// declares a nested type too, and is therefore printed between the same nested messages as in the
/// source. See [MessageIndexes].
final class SchemaPrinter {

    enum Style {
        /// Keeps the order of fields and options, and the spelling of type names.
        CANONICAL,
        /// Also treats map entries as declared messages, as Confluent's Java client does.
        FROM_DESCRIPTOR,
        /// Sorts declarations whose order has no meaning, and uses absolute type names.
        NORMALIZED
    }

    /// Supplies the options of a declaration, each as `name = value`.
    interface OptionSource {
        List<String> get(String scope, Message options) throws InvalidSchemaException;
    }

    private record Range(int first, int last) {}

    private final Style style;
    private final boolean normalize;
    private final boolean proto3;
    private final OptionSource optionSource;
    private final WorkBudget budget;
    private final StringBuilder out = new StringBuilder();
    private String indent = "";
    private boolean atBlockStart = true;
    private boolean atSectionStart;

    private SchemaPrinter(
            FileDescriptor file, Style style, OptionSource optionSource, WorkBudget budget) {
        this.style = style;
        this.normalize = style == Style.NORMALIZED;
        this.proto3 = file.toProto().getSyntax().equals("proto3");
        this.optionSource = optionSource;
        this.budget = budget;
    }

    static String print(FileDescriptor file, Style style, OptionSource options, WorkBudget budget)
            throws InvalidSchemaException {
        var printer = new SchemaPrinter(file, style, options, budget);
        printer.file(file);
        return printer.out.toString();
    }

    private void file(FileDescriptor file) throws InvalidSchemaException {
        String scope = file.getPackage();
        line("syntax = \"" + (proto3 ? "proto3" : "proto2") + "\";");
        if (!scope.isEmpty()) {
            line("package " + scope + ";");
        }
        imports(file.toProto());
        optionStatements(scope, file.toProto().getOptions());
        for (var type : file.getMessageTypes()) {
            message(type);
        }
        enums(file.getEnumTypes());
        extensions(scope, file.getExtensions());
        section();
        for (var service : file.getServices()) {
            service(scope, service);
        }
    }

    private void imports(FileDescriptorProto file) {
        var lines = new ArrayList<String>();
        for (int i = 0; i < file.getDependencyCount(); i++) {
            String kind =
                    file.getPublicDependencyList().contains(i)
                            ? "public "
                            : file.getWeakDependencyList().contains(i) ? "weak " : "";
            lines.add("import " + kind + Literals.quote(file.getDependency(i)) + ";");
        }
        section();
        ordered(lines, Comparator.naturalOrder()).forEach(this::line);
    }

    private void message(Descriptor type) throws InvalidSchemaException {
        open("message " + type.getName());
        body(type);
        close();
    }

    private void body(Descriptor type) throws InvalidSchemaException {
        var proto = type.toProto();
        String scope = type.getFullName();
        reserved(
                proto.getReservedRangeList().stream()
                        .map(range -> new Range(range.getStart(), range.getEnd() - 1))
                        .toList(),
                proto.getReservedNameList(),
                ElementConverter.MAX_FIELD_NUMBER);
        optionStatements(scope, proto.getOptions());
        var nested = new ArrayDeque<>(type.getNestedTypes());
        fields(type, nested);
        section();
        for (var range :
                ordered(
                        proto.getExtensionRangeList(),
                        Comparator.comparingInt(DescriptorProto.ExtensionRange::getStart))) {
            line(
                    "extensions "
                            + range(
                                    new Range(range.getStart(), range.getEnd() - 1),
                                    ElementConverter.MAX_FIELD_NUMBER)
                            + bracketed(options(scope, range.getOptions()))
                            + ";");
        }
        section();
        for (var remaining : nested) {
            message(remaining);
        }
        enums(type.getEnumTypes());
        extensions(scope, type.getExtensions());
    }

    /// Prints the fields, and removes from `nested` the types that are printed with or before them.
    private void fields(Descriptor type, Deque<Descriptor> nested) throws InvalidSchemaException {
        var inline = inlineTypes(type);
        boolean hasGroups =
                type.getFields().stream()
                        .anyMatch(field -> field.getType() == FieldDescriptor.Type.GROUP);
        Comparator<FieldDescriptor> order =
                hasGroups
                        ? Comparator.comparingInt(FieldDescriptor::getIndex)
                        : Comparator.comparing(
                                        (FieldDescriptor field) ->
                                                field.getRealContainingOneof() != null)
                                .thenComparingInt(FieldDescriptor::getNumber);
        var printedOneofs = new HashSet<OneofDescriptor>();
        for (var field : ordered(type.getFields(), order)) {
            var oneof = field.getRealContainingOneof();
            if (oneof != null && !printedOneofs.add(oneof)) {
                continue;
            }
            var members = oneof == null ? List.of(field) : ordered(oneof.getFields(), order);
            for (var member : members) {
                if (declares(member, inline)) {
                    while (!inline.containsKey(nested.element())) {
                        message(nested.remove());
                    }
                    nested.remove();
                }
            }
            if (oneof != null) {
                if (printedOneofs.size() == 1) {
                    section();
                }
                open("oneof " + oneof.getName());
                optionStatements(type.getFullName(), oneof.toProto().getOptions());
            }
            for (var member : members) {
                field(type.getFullName(), member, declares(member, inline));
            }
            if (oneof != null) {
                close();
            }
        }
    }

    /// Returns the nested types that are printed as part of a map or group field, with that field.
    private Map<Descriptor, FieldDescriptor> inlineTypes(Descriptor parent) {
        int lastMessage = -1;
        for (var nested : parent.getNestedTypes()) {
            if (!nested.getOptions().getMapEntry()) {
                lastMessage = nested.getIndex();
            }
        }
        var inline = new HashMap<Descriptor, FieldDescriptor>();
        for (var field : parent.getFields()) {
            if (field.getJavaType() != JavaType.MESSAGE
                    || !parent.equals(field.getMessageType().getContainingType())) {
                continue;
            }
            var type = field.getMessageType();
            boolean isMap =
                    field.isMapField()
                            && type.getName().equals(Literals.mapEntryName(field.getName()));
            // A declared entry stays if Java consumers have to count it to find a later message.
            boolean staysDeclared =
                    isMap
                            && !normalize
                            && type.getIndex() < lastMessage
                            && (style == Style.FROM_DESCRIPTOR
                                    || type.getOptions().getUninterpretedOptionCount() > 0);
            if (field.getType() == FieldDescriptor.Type.GROUP || (isMap && !staysDeclared)) {
                inline.put(type, field);
            }
        }
        return inline;
    }

    private static boolean declares(
            FieldDescriptor field, Map<Descriptor, FieldDescriptor> inline) {
        return field.getJavaType() == JavaType.MESSAGE
                && field.equals(inline.get(field.getMessageType()));
    }

    private void field(String scope, FieldDescriptor field, boolean declaresType)
            throws InvalidSchemaException {
        if (field.getType() == FieldDescriptor.Type.GROUP) {
            if (!declaresType) {
                throw new InvalidSchemaException(
                        field.getFullName()
                                + ": a group is supported only as a field of the message that"
                                + " declares it");
            }
            open(
                    label(field)
                            + "group "
                            + field.getMessageType().getName()
                            + " = "
                            + field.getNumber());
            body(field.getMessageType());
            close();
            return;
        }
        var options = new ArrayList<>(options(scope, field.toProto().getOptions()));
        if (field.hasDefaultValue()) {
            String value = Literals.defaultValue(field);
            options.add(
                    "default = "
                            + switch (field.getType()) {
                                case STRING -> Literals.quote(value);
                                case BYTES -> '"' + value + '"';
                                // Java clients parse the text with Wire, which rejects a plus sign.
                                default -> value.replace("+", "");
                            });
        }
        if (field.toProto().hasJsonName()
                && !field.getJsonName().equals(Literals.jsonName(field.getName()))) {
            options.add("json_name = " + Literals.quote(field.getJsonName()));
        }
        String type =
                declaresType
                        ? "map<"
                                + type(field.getMessageType().findFieldByNumber(1))
                                + ", "
                                + type(field.getMessageType().findFieldByNumber(2))
                                + ">"
                        : label(field) + type(field);
        line(type + " " + field.getName() + " = " + field.getNumber() + bracketed(options) + ";");
    }

    private String label(FieldDescriptor field) {
        if (field.isRepeated()) {
            return "repeated ";
        }
        if (field.isRequired()) {
            return "required ";
        }
        boolean optional =
                field.getRealContainingOneof() == null
                        && (!proto3 || field.toProto().getProto3Optional());
        return optional ? "optional " : "";
    }

    private String type(FieldDescriptor field) {
        String name = Literals.typeName(field);
        return field.toProto().hasTypeName()
                ? reference(field.toProto().getTypeName(), name)
                : name;
    }

    private String reference(String written, String fullName) {
        return normalize ? "." + fullName : written;
    }

    private void enums(List<EnumDescriptor> types) throws InvalidSchemaException {
        for (var type : types) {
            var proto = type.toProto();
            open("enum " + type.getName());
            reserved(
                    proto.getReservedRangeList().stream()
                            .map(range -> new Range(range.getStart(), range.getEnd()))
                            .toList(),
                    proto.getReservedNameList(),
                    Integer.MAX_VALUE);
            optionStatements(type.getFullName(), proto.getOptions());
            for (var value :
                    defaultFirst(
                            type,
                            ordered(
                                    type.getValues(),
                                    Comparator.comparingInt(EnumValueDescriptor::getNumber)))) {
                line(
                        value.getName()
                                + " = "
                                + value.getNumber()
                                + bracketed(
                                        options(type.getFullName(), value.toProto().getOptions()))
                                + ";");
            }
            close();
        }
    }

    /// Moves an enum's default to the front: 0 in proto3, and the first declared value in proto2.
    static List<EnumValueDescriptor> defaultFirst(
            EnumDescriptor type, List<EnumValueDescriptor> values) {
        var first = type.isClosed() ? type.getValues().getFirst() : type.findValueByNumber(0);
        return values.stream().sorted(Comparator.comparing(value -> !value.equals(first))).toList();
    }

    private void extensions(String scope, List<FieldDescriptor> fields)
            throws InvalidSchemaException {
        section();
        String current = "";
        for (var field :
                ordered(
                        fields,
                        Comparator.comparing(
                                        (FieldDescriptor each) ->
                                                each.getContainingType().getFullName())
                                .thenComparingInt(FieldDescriptor::getNumber))) {
            String extendee =
                    reference(
                            field.toProto().getExtendee(), field.getContainingType().getFullName());
            if (!extendee.equals(current)) {
                if (!current.isEmpty()) {
                    close();
                }
                open("extend " + extendee);
                current = extendee;
            }
            field(scope, field, false);
        }
        if (!current.isEmpty()) {
            close();
        }
    }

    private void service(String scope, ServiceDescriptor service) throws InvalidSchemaException {
        open("service " + service.getName());
        optionStatements(scope, service.toProto().getOptions());
        for (var method : service.getMethods()) {
            var proto = method.toProto();
            String input =
                    (proto.getClientStreaming() ? "stream " : "")
                            + reference(proto.getInputType(), method.getInputType().getFullName());
            String output =
                    (proto.getServerStreaming() ? "stream " : "")
                            + reference(
                                    proto.getOutputType(), method.getOutputType().getFullName());
            String signature =
                    "rpc " + method.getName() + "(" + input + ") returns (" + output + ")";
            if (options(scope, proto.getOptions()).isEmpty()) {
                line(signature + ";");
            } else {
                open(signature);
                optionStatements(scope, proto.getOptions());
                close();
            }
        }
        close();
    }

    private void reserved(List<Range> ranges, List<String> names, int max) {
        ordered(ranges, Comparator.comparingInt(Range::first))
                .forEach(range -> line("reserved " + range(range, max) + ";"));
        ordered(names, Comparator.naturalOrder())
                .forEach(name -> line("reserved " + Literals.quote(name) + ";"));
    }

    private static String range(Range range, int max) {
        String last = range.last() == max ? "max" : Integer.toString(range.last());
        return range.first() + (range.first() == range.last() ? "" : " to " + last);
    }

    private List<String> options(String scope, Message options) throws InvalidSchemaException {
        // Sorting by name alone keeps the order of a repeated option's values.
        return ordered(
                optionSource.get(scope, options),
                Comparator.comparing(option -> option.substring(0, option.indexOf(' '))));
    }

    private void optionStatements(String scope, Message options) throws InvalidSchemaException {
        section();
        options(scope, options).forEach(option -> line("option " + option + ";"));
        section();
    }

    private String bracketed(List<String> options) {
        return switch (options.size()) {
            case 0 -> "";
            case 1 -> " [" + options.getFirst() + "]";
            default -> OptionText.enclose(" [", options, "]", budget);
        };
    }

    private <T> List<T> ordered(List<T> items, Comparator<? super T> order) {
        return normalize && items.size() > 1 ? items.stream().sorted(order).toList() : items;
    }

    /// Puts an empty line before the next line, unless that is the first or last of its block.
    private void section() {
        atSectionStart = true;
    }

    private void open(String header) {
        line(header + " {");
        indent += "  ";
        atBlockStart = true;
    }

    private void close() {
        indent = indent.substring(2);
        atSectionStart = false;
        if (atBlockStart) {
            out.insert(out.length() - 1, '}');
            atBlockStart = false;
        } else {
            line("}");
        }
    }

    private void line(String text) {
        if (atSectionStart && !atBlockStart) {
            out.append('\n');
        }
        atSectionStart = false;
        atBlockStart = false;
        for (String part : text.split("\n", -1)) {
            budget.spend(1 + (indent.length() + part.length()) / 2);
            out.append(indent).append(part).append('\n');
        }
    }
}
