// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;

import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;

/// An annotation that gives a number or bytes a meaning, and therefore its own JSON form.
sealed interface LogicalType permits DecimalType, TemporalType, LogicalType.FixedUuid {

    /// Returns a definition's logical type. Returns null for one that is unknown or invalid, which
    /// the specification requires readers to ignore.
    static @Nullable LogicalType of(Schema type) {
        return switch (type.getLogicalType()) {
            case null -> null;
            case LogicalTypes.Decimal decimal ->
                    new DecimalType(decimal.getPrecision(), decimal.getScale());
            case LogicalTypes.Uuid _ ->
                    type.getType() == Schema.Type.FIXED
                                    && type.getFixedSize() == FixedUuid.SIZE_BYTES
                            ? new FixedUuid()
                            : null;
            default -> TemporalType.of(type.getLogicalType().getName(), type.getType());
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
