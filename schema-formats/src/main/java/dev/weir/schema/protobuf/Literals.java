// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.TextFormat;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;

/// Converts values and derived names to the spelling that protoc uses.
///
/// A string literal can hold any bytes. Wire's syntax tree holds it as *byte characters*: a string
/// with one character for each byte.
final class Literals {
    private Literals() {}

    static String toByteChars(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    static ByteString fromByteChars(String byteChars) {
        return ByteString.copyFrom(byteChars, ISO_8859_1);
    }

    static String quote(String text) {
        var out = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                out.append(TextFormat.escapeBytes(new byte[] {(byte) c}));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }

    static String quote(ByteString bytes) {
        return bytes.isValidUtf8() ? quote(bytes.toStringUtf8()) : '"' + escape(bytes) + '"';
    }

    /// Escapes bytes as protoc does, which has fewer named escapes than the Java library.
    static String escape(ByteString bytes) {
        var out = new StringBuilder();
        for (int i = 0; i < bytes.size(); i++) {
            byte b = bytes.byteAt(i);
            out.append(
                    switch (b) {
                        case 7 -> "\\007";
                        case 8 -> "\\010";
                        case 11 -> "\\013";
                        case 12 -> "\\014";
                        default -> TextFormat.escapeBytes(new byte[] {b});
                    });
        }
        return out.toString();
    }

    /// Returns a field's `default_value` for a descriptor.
    static String defaultValue(FieldDescriptor field) {
        Object value = field.getDefaultValue();
        return switch (field.getType()) {
            case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            case FLOAT, DOUBLE -> floatingPoint((Number) value);
            case BYTES -> escape((ByteString) value);
            case ENUM -> ((EnumValueDescriptor) value).getName();
            default -> value.toString();
        };
    }

    /// Formats like C's `%g`, with more digits if the usual number would change the value.
    private static String floatingPoint(Number number) {
        double value = number.doubleValue();
        if (!Double.isFinite(value) || value == 0) {
            return nonFiniteToProto(number.toString()).replace(".0", "");
        }
        boolean single = number instanceof Float;
        int digits = single ? 6 : 15;
        BigDecimal rounded = round(value, digits);
        if ((single ? (double) rounded.floatValue() : rounded.doubleValue()) != value) {
            digits = single ? 9 : 17;
            rounded = round(value, digits);
        }
        int exponent = rounded.precision() - rounded.scale() - 1;
        if (exponent >= -4 && exponent < digits) {
            return rounded.toPlainString();
        }
        return rounded.scaleByPowerOfTen(-exponent).toPlainString()
                + String.format(Locale.ROOT, "e%+03d", exponent);
    }

    private static BigDecimal round(double value, int digits) {
        return new BigDecimal(value)
                .round(new MathContext(digits, RoundingMode.HALF_EVEN))
                .stripTrailingZeros();
    }

    static String nonFiniteToProto(String number) {
        return number.replace("Infinity", "inf").replace("NaN", "nan");
    }

    static String jsonName(String fieldName) {
        var out = new StringBuilder();
        for (int i = 0; i < fieldName.length(); i++) {
            char c = fieldName.charAt(i);
            if (c != '_') {
                out.append(i > 0 && fieldName.charAt(i - 1) == '_' ? Character.toUpperCase(c) : c);
            }
        }
        return out.toString();
    }

    static String mapEntryName(String fieldName) {
        return jsonName("_" + fieldName) + "Entry";
    }

    /// Returns the keyword of a scalar type, or the full name of a message or enum type.
    static String typeName(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case MESSAGE -> field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getFullName();
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    }
}
