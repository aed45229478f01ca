// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;

/// An annotation that gives a number or bytes a meaning, and therefore its own JSON form.
sealed interface LogicalType permits DecimalType, TemporalType, LogicalType.FixedUuid {

    /// Returns a definition's logical type. Returns null for one that is unknown or invalid, which
    /// the specification requires readers to ignore.
    static @Nullable LogicalType of(AvroType type, JsonNode definition) {
        String name = definition.path("logicalType").asText();
        return switch (name) {
            case "" -> null;
            case "decimal" -> DecimalType.of(type, definition);
            case "uuid" -> type.fixedBytes == FixedUuid.SIZE_BYTES ? new FixedUuid() : null;
            default -> TemporalType.of(name, type.kind);
        };
    }

    /// A UUID in a `fixed` type. A UUID in a `string` needs no conversion.
    record FixedUuid() implements LogicalType {

        private static final int SIZE_BYTES = 16;
        private static final Pattern FORMAT =
                Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

        JsonNode toJson(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            return TextNode.valueOf(new UUID(in.getLong(), in.getLong()).toString());
        }

        byte[] fromJson(JsonNode value) throws ValueException {
            if (!FORMAT.matcher(value.asText()).matches()) {
                throw ValueException.expected("a UUID", value);
            }
            return HexFormat.of().parseHex(value.asText().replace("-", ""));
        }
    }
}
