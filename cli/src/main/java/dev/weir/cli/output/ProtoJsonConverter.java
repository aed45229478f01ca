// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import org.jspecify.annotations.Nullable;

import java.util.HexFormat;
import java.util.List;

/// Converts protobuf API responses to the CLI's JSON output. Field names follow protobuf's JSON
/// mapping, but 64-bit integers are written as numbers, ids as hexadecimal strings, and fields with
/// default values are included.
public final class ProtoJsonConverter {

    private ProtoJsonConverter() {}

    public static JsonBuilder of(Message message) {
        var json = JsonBuilder.object();
        for (var field : message.getDescriptorForType().getFields()) {
            if (field.hasPresence() && !message.hasField(field)) {
                if (field.getRealContainingOneof() == null) {
                    json.put(field.getJsonName(), null);
                }
                continue;
            }
            json.put(field.getJsonName(), value(field, message.getField(field)));
        }
        return json;
    }

    private static @Nullable Object value(FieldDescriptor field, Object value) {
        return field.isRepeated()
                ? ((List<?>) value).stream().map(ProtoJsonConverter::single).toList()
                : single(value);
    }

    private static @Nullable Object single(Object value) {
        return switch (value) {
            case Message message -> of(message);
            case ByteString bytes -> id(bytes);
            case EnumValueDescriptor name -> name.getName();
            default -> value;
        };
    }

    /// Formats an id as hexadecimal digits, as everywhere in the CLI. Returns null for an empty id.
    public static @Nullable String id(ByteString bytes) {
        return bytes.isEmpty() ? null : HexFormat.of().formatHex(bytes.toByteArray());
    }
}
