// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Field;
import dev.weir.schema.avro.AvroType.Kind;

import org.jspecify.annotations.Nullable;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/// Interprets the defaults of fields.
///
/// Defaults have their own JSON form: bytes are ISO 8859-1 text, logical types are ignored, and
/// unions have no wrapper. Many tools generate defaults that do not match their types, so a default
/// is checked only when it is needed.
final class DefaultValues {

    private DefaultValues() {}

    /// Converts the text default of a `float` or `double`, such as `"NaN"`, to a number.
    static JsonNode parse(AvroType type, JsonNode value) throws InvalidSchemaException {
        if (!value.isTextual() || (type.kind != Kind.FLOAT && type.kind != Kind.DOUBLE)) {
            return value;
        }
        try {
            return DoubleNode.valueOf(Double.parseDouble(value.textValue()));
        } catch (NumberFormatException e) {
            throw new InvalidSchemaException(
                    "the default \""
                            + value.textValue()
                            + "\" of a "
                            + type.label()
                            + " field is not a number");
        }
    }

    /// Encodes a default. Returns false, and leaves partial output, if it is absent or invalid.
    static boolean write(
            AvroType type, @Nullable JsonNode value, BinaryOutput out, int depth, WorkBudget budget)
            throws ValueException {
        budget.spend(1);
        if (value == null || !matches(type, value, budget)) {
            return false;
        }
        switch (type.kind) {
            case NULL -> {}
            case BOOLEAN -> out.writeBoolean(value.booleanValue());
            case INT, LONG -> out.writeLong(value.longValue());
            case FLOAT, DOUBLE -> out.writeFloatingPoint(type.kind, value.doubleValue());
            case STRING -> out.writeString(value.textValue());
            case BYTES -> out.writeBytes(value.textValue().getBytes(StandardCharsets.ISO_8859_1));
            case FIXED -> out.writeFixed(value.textValue().getBytes(StandardCharsets.ISO_8859_1));
            case ENUM -> out.writeLong(type.indexOf(value.textValue()));
            case RECORD -> {
                return writeFields(type, value, out, PayloadValidator.enter(depth), budget);
            }
            case ARRAY, MAP -> {
                return writeItems(type, value, out, PayloadValidator.enter(depth), budget);
            }
            case UNION -> {
                return writeFirstMatchingBranch(type, value, out, depth, budget);
            }
        }
        return true;
    }

    private static boolean writeFields(
            AvroType record, JsonNode value, BinaryOutput out, int depth, WorkBudget budget)
            throws ValueException {
        for (Field field : record.fields) {
            if (!write(field.type(), fieldValue(field, value, budget), out, depth, budget)) {
                return false;
            }
        }
        return true;
    }

    private static boolean writeItems(
            AvroType type, JsonNode value, BinaryOutput out, int depth, WorkBudget budget)
            throws ValueException {
        out.startItems(value.size());
        var keys = value.fieldNames();
        for (JsonNode item : value) {
            if (type.kind == Kind.MAP) {
                out.writeString(keys.next());
            }
            if (!write(type.children[0], item, out, depth, budget)) {
                return false;
            }
        }
        out.endItems();
        return true;
    }

    private static boolean writeFirstMatchingBranch(
            AvroType union, JsonNode value, BinaryOutput out, int depth, WorkBudget budget)
            throws ValueException {
        int start = out.size();
        for (int i = 0; i < union.children.length; i++) {
            out.truncateTo(start);
            out.writeLong(i);
            if (write(union.children[i], value, out, depth, budget)) {
                return true;
            }
        }
        return false;
    }

    /// Checks a value by the specification, without the values that it contains.
    private static boolean matches(AvroType type, JsonNode value, WorkBudget budget) {
        if (value.isTextual()) {
            budget.spend(value.textValue().length() / 8);
        } else if (value.isBigDecimal()) {
            BigDecimal number = value.decimalValue();
            budget.spend((number.precision() + Math.abs(number.scale())) / 8);
        }
        return switch (type.kind) {
            case INT -> value.isInt();
            case LONG -> value.isInt() || value.isLong();
            case BYTES -> isLatin1(value);
            case FIXED -> isLatin1(value) && value.textValue().length() == type.fixedBytes;
            case ENUM -> value.isTextual() && type.indexOf(value.textValue()) >= 0;
            case RECORD, MAP -> value.isObject();
            case ARRAY -> value.isArray();
            default -> isCandidate(type, value);
        };
    }

    private static boolean isLatin1(JsonNode value) {
        return value.isTextual() && value.textValue().chars().allMatch(c -> c <= 0xff);
    }

    /// Returns whether a consumer with Apache Avro for Java gets a value from a default. That
    /// library tolerates some invalid defaults, but tries only one branch of a union.
    static boolean isReadable(
            AvroType type, @Nullable JsonNode value, int depth, WorkBudget budget) {
        budget.spend(1 + type.children.length);
        if (value == null || depth > SchemaLimits.MAX_DEPTH) {
            return false;
        }
        switch (type.kind) {
            case RECORD -> {
                for (Field field : type.fields) {
                    if (!isReadable(
                            field.type(), fieldValue(field, value, budget), depth + 1, budget)) {
                        return false;
                    }
                }
                return true;
            }
            case ARRAY, MAP -> {
                for (JsonNode item : value) {
                    if (!isReadable(type.children[0], item, depth + 1, budget)) {
                        return false;
                    }
                }
                return value.isEmpty() || matches(type, value, budget);
            }
            case UNION -> {
                for (AvroType branch : type.children) {
                    if (isCandidate(branch, value)) {
                        return isReadable(branch, value, depth, budget);
                    }
                }
                return false;
            }
            default -> {
                return type.kind == Kind.ENUM
                        ? matches(type, value, budget)
                        : isCandidate(type, value);
            }
        }
    }

    /// Returns whether Apache Avro for Java tries to read a default as this type.
    private static boolean isCandidate(AvroType type, JsonNode value) {
        return switch (type.kind) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT, LONG, FLOAT, DOUBLE -> value.isNumber();
            case STRING, BYTES, FIXED -> value.isTextual();
            case RECORD, ENUM, ARRAY, MAP, UNION -> true;
        };
    }

    private static @Nullable JsonNode fieldValue(Field field, JsonNode record, WorkBudget budget) {
        budget.spend(field.name().length() / 16);
        JsonNode value = record.get(field.name());
        return value == null ? field.defaultValue() : value;
    }
}
