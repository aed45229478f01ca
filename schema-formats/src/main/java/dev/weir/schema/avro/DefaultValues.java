// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.List;

/// Interprets the defaults of fields.
///
/// Defaults have their own JSON form: bytes are ISO 8859-1 text, logical types are ignored, and
/// unions have no wrapper. Many tools generate defaults that do not match their types, so a default
/// is checked only when it is needed.
final class DefaultValues {

    private DefaultValues() {}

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
            if (!write(
                    record.children[field.pos()],
                    fieldValue(field, value, budget),
                    out,
                    depth,
                    budget)) {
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
            if (type.kind == Schema.Type.MAP) {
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
        }
        return switch (type.kind) {
            case INT -> value.isInt();
            case LONG -> value.isInt() || value.isLong();
            case BYTES -> isLatin1(value);
            case FIXED -> isLatin1(value) && value.textValue().length() == type.fixedBytes;
            case ENUM -> value.isTextual() && type.indexOf(value.textValue()) >= 0;
            case RECORD, MAP -> value.isObject();
            case ARRAY -> value.isArray();
            default -> isCandidate(type.schema, value);
        };
    }

    private static boolean isLatin1(JsonNode value) {
        return value.isTextual() && value.textValue().chars().allMatch(c -> c <= 0xff);
    }

    /// Returns whether a consumer with Apache Avro for Java gets a value from a default. That
    /// library tolerates some invalid defaults, but tries only one branch of a union.
    static boolean isReadable(Schema type, @Nullable JsonNode value, int depth, WorkBudget budget) {
        List<Schema> children = SchemaTypes.children(type);
        budget.spend(1 + children.size());
        if (value == null || depth > SchemaLimits.MAX_DEPTH) {
            return false;
        }
        return switch (type.getType()) {
            case RECORD -> {
                for (Field field : type.getFields()) {
                    if (!isReadable(
                            field.schema(), fieldValue(field, value, budget), depth + 1, budget)) {
                        yield false;
                    }
                }
                yield true;
            }
            case ARRAY, MAP -> {
                for (JsonNode item : value) {
                    if (!isReadable(children.getFirst(), item, depth + 1, budget)) {
                        yield false;
                    }
                }
                yield value.isEmpty() || value.isArray() == (type.getType() == Schema.Type.ARRAY);
            }
            case UNION -> {
                for (Schema branch : children) {
                    if (isCandidate(branch, value)) {
                        yield isReadable(branch, value, depth, budget);
                    }
                }
                yield false;
            }
            default -> {
                budget.spend(LibraryCost.steps(value.textValue()));
                yield type.getType() == Schema.Type.ENUM
                        ? type.hasEnumSymbol(value.textValue())
                        : isCandidate(type, value);
            }
        };
    }

    /// Returns whether Apache Avro for Java tries to read a default as this type.
    private static boolean isCandidate(Schema type, JsonNode value) {
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT, LONG, FLOAT, DOUBLE -> value.isNumber();
            case STRING, BYTES, FIXED -> value.isTextual();
            case RECORD, ENUM, ARRAY, MAP, UNION -> true;
        };
    }

    /// Returns a field's part of a record's default, or else the field's own default.
    static @Nullable JsonNode fieldValue(Field field, JsonNode record, WorkBudget budget) {
        budget.spend(field.name().length() / 16);
        JsonNode value = record.get(field.name());
        return value == null ? Accessor.defaultValue(field) : value;
    }
}
