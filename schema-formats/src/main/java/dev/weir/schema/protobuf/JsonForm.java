// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.AnyProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DurationProto;
import com.google.protobuf.FieldMaskProto;
import com.google.protobuf.StructProto;
import com.google.protobuf.TimestampProto;
import com.google.protobuf.WrappersProto;

/// The forms that message types have in Protobuf's JSON mapping.
enum JsonForm {
    /// An object with a property for each field that is set.
    OBJECT,
    /// The value of the only field: the wrapper types, `Struct` and `ListValue`.
    SINGLE_FIELD,
    VALUE,
    ANY,
    TIMESTAMP,
    DURATION,
    FIELD_MASK;

    static JsonForm of(Descriptor type) {
        if (!type.getFile().getPackage().equals("google.protobuf")
                || type.getContainingType() != null) {
            return OBJECT;
        }
        return switch (type.getName()) {
            case "Any" -> ANY.ifStandard(type, AnyProto.getDescriptor());
            case "Timestamp" -> TIMESTAMP.ifStandard(type, TimestampProto.getDescriptor());
            case "Duration" -> DURATION.ifStandard(type, DurationProto.getDescriptor());
            case "FieldMask" -> FIELD_MASK.ifStandard(type, FieldMaskProto.getDescriptor());
            case "Value" -> VALUE.ifStandard(type, StructProto.getDescriptor());
            case "Struct", "ListValue" ->
                    SINGLE_FIELD.ifStandard(type, StructProto.getDescriptor());
            default -> SINGLE_FIELD.ifStandard(type, WrappersProto.getDescriptor());
        };
    }

    static boolean isNullValue(FieldDescriptor field) {
        return field.getType() == FieldDescriptor.Type.ENUM
                && field.getEnumType().getFullName().equals("google.protobuf.NullValue");
    }

    /// Compares the fields, because a client can register any type under a well-known name.
    private JsonForm ifStandard(Descriptor type, FileDescriptor standardFile) {
        var standard = standardFile.findMessageTypeByName(type.getName());
        if (standard == null || standard.getFields().size() != type.getFields().size()) {
            return OBJECT;
        }
        for (var expected : standard.getFields()) {
            var field = type.findFieldByNumber(expected.getNumber());
            if (field == null
                    || field.getType() != expected.getType()
                    || field.isRepeated() != expected.isRepeated()) {
                return OBJECT;
            }
        }
        return this;
    }
}
