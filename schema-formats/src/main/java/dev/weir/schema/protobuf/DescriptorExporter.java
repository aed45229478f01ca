// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.WorkBudget;

/// Produces the descriptor that protoc embeds in generated code: with absolute type names, encoded
/// options, and defaults in protoc's spelling.
final class DescriptorExporter {
    private final OptionEncoder options;
    private final WorkBudget budget;

    DescriptorExporter(OptionEncoder options, WorkBudget budget) {
        this.options = options;
        this.budget = budget;
    }

    FileDescriptorProto export(FileDescriptor file) throws InvalidSchemaException {
        var out = file.toProto().toBuilder();
        String scope = file.getPackage();
        if (out.getSyntax().equals("proto2")) {
            out.clearSyntax();
        }
        for (var type : file.getMessageTypes()) {
            out.setMessageType(type.getIndex(), message(type));
        }
        for (var type : file.getEnumTypes()) {
            out.setEnumType(type.getIndex(), enumType(type));
        }
        for (var extension : file.getExtensions()) {
            out.setExtension(extension.getIndex(), field(scope, extension));
        }
        for (var service : file.getServices()) {
            var serviceOut = out.getServiceBuilder(service.getIndex());
            encodeOptions(scope, serviceOut, serviceOut.getOptions());
            for (var method : service.getMethods()) {
                var methodOut =
                        serviceOut
                                .getMethodBuilder(method.getIndex())
                                .setInputType(absolute(method.getInputType().getFullName()))
                                .setOutputType(absolute(method.getOutputType().getFullName()));
                encodeOptions(scope, methodOut, methodOut.getOptions());
            }
        }
        encodeOptions(scope, out, out.getOptions());
        return out.build();
    }

    private DescriptorProto message(Descriptor type) throws InvalidSchemaException {
        var out = type.toProto().toBuilder();
        String scope = type.getFullName();
        for (var field : type.getFields()) {
            out.setField(field.getIndex(), field(scope, field));
        }
        for (var nested : type.getNestedTypes()) {
            out.setNestedType(nested.getIndex(), message(nested));
        }
        for (var nested : type.getEnumTypes()) {
            out.setEnumType(nested.getIndex(), enumType(nested));
        }
        for (var extension : type.getExtensions()) {
            out.setExtension(extension.getIndex(), field(scope, extension));
        }
        for (var oneof : out.getOneofDeclBuilderList()) {
            encodeOptions(scope, oneof, oneof.getOptions());
        }
        for (var range : out.getExtensionRangeBuilderList()) {
            encodeOptions(scope, range, range.getOptions());
        }
        encodeOptions(scope, out, out.getOptions());
        return out.build();
    }

    private FieldDescriptorProto field(String scope, FieldDescriptor field)
            throws InvalidSchemaException {
        var out = field.toProto().toBuilder().setType(field.getType().toProto());
        if (out.hasTypeName()) {
            out.setTypeName(absolute(Literals.typeName(field)));
        }
        if (field.isExtension()) {
            out.setExtendee(absolute(field.getContainingType().getFullName()));
        }
        if (field.hasDefaultValue()) {
            out.setDefaultValue(Literals.defaultValue(field));
        }
        encodeOptions(scope, out, out.getOptions());
        return out.build();
    }

    private EnumDescriptorProto enumType(EnumDescriptor type) throws InvalidSchemaException {
        var out = type.toProto().toBuilder().clearValue();
        for (var value : SchemaPrinter.defaultFirst(type, type.getValues())) {
            var valueOut = value.toProto().toBuilder();
            encodeOptions(type.getFullName(), valueOut, valueOut.getOptions());
            out.addValue(valueOut);
        }
        encodeOptions(type.getFullName(), out, out.getOptions());
        return out.build();
    }

    private String absolute(String fullName) {
        budget.spend(fullName.length() / 2);
        return "." + fullName;
    }

    private void encodeOptions(String scope, Message.Builder declaration, Message stored)
            throws InvalidSchemaException {
        if (OptionText.stored(stored).isEmpty()) {
            return;
        }
        var field = declaration.getDescriptorForType().findFieldByName("options");
        var bytes = options.encode(scope, stored).bytes();
        declaration.clearField(field);
        if (!bytes.isEmpty()) {
            try {
                declaration.setField(field, stored.getParserForType().parseFrom(bytes));
            } catch (InvalidProtocolBufferException e) {
                throw new InvalidSchemaException(
                        scope + ": an option is invalid: " + e.getMessage());
            }
        }
    }
}
