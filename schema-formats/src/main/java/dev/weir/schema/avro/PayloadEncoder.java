// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;

import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;
import org.apache.avro.util.internal.Accessor;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Converts JSON in the form of [PayloadDecoder] to a payload. Not thread-safe.
///
/// A value that does not fit its type is an error. Only `float` and `double` values are rounded.
final class PayloadEncoder {

    /// Each level of values can have a union's wrapper, and the innermost can be a raw decimal.
    static final int MAX_JSON_DEPTH = 2 * SchemaLimits.MAX_DEPTH + 2;

    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
    private static final int MAX_LISTED_NAMES = 10;

    private final BinaryOutput out;
    private final WorkBudget budget;

    private PayloadEncoder(BinaryOutput out, WorkBudget budget) {
        this.out = out;
        this.budget = budget;
    }

    static byte[] fromJson(AvroType root, JsonNode json, int maxBytes, WorkBudget budget)
            throws ValueException {
        BinaryOutput out = new BinaryOutput(maxBytes, budget);
        PayloadEncoder encoder = new PayloadEncoder(out, budget);
        if (root.kind == Schema.Type.BYTES) {
            out.writeFixed(encoder.binary(root, json));
        } else {
            encoder.value(root, json, 0);
        }
        return out.toByteArray();
    }

    private void value(AvroType type, JsonNode value, int depth) throws ValueException {
        budget.spend(2);
        switch (type.kind) {
            case NULL -> expect(value.isNull(), "null", value);
            case BOOLEAN -> {
                expect(value.isBoolean(), "true or false", value);
                out.writeBoolean(value.booleanValue());
            }
            case INT, LONG -> out.writeLong(integer(type, value));
            case FLOAT, DOUBLE ->
                    out.writeFloatingPoint(type.kind, floatingPoint(type.kind, value));
            case STRING -> {
                expect(value.isTextual(), "a string", value);
                out.writeString(value.textValue());
            }
            case BYTES -> out.writeBytes(binary(type, value));
            case FIXED -> {
                byte[] bytes = binary(type, value);
                if (bytes.length != type.fixedBytes) {
                    throw new ValueException(
                            "expected " + type.fixedBytes + " bytes, but found " + bytes.length);
                }
                out.writeFixed(bytes);
            }
            case ENUM -> {
                int index = value.isTextual() ? type.indexOf(value.textValue()) : -1;
                if (index < 0) {
                    throw ValueException.expected("one of " + memberNames(type), value);
                }
                out.writeLong(index);
            }
            case RECORD -> fields(type, value, PayloadValidator.enter(depth));
            case ARRAY -> array(type.children[0], value, PayloadValidator.enter(depth));
            case MAP -> map(type.children[0], value, PayloadValidator.enter(depth));
            case UNION -> union(type, value, depth);
        }
    }

    private void fields(AvroType record, JsonNode object, int depth) throws ValueException {
        expect(object.isObject(), "an object", object);
        for (Map.Entry<String, JsonNode> property : object.properties()) {
            if (record.schema.getField(property.getKey()) == null) {
                throw new ValueException("unknown field; the fields are " + memberNames(record))
                        .inField(property.getKey());
            }
        }
        for (Field field : record.fields) {
            try {
                JsonNode value = object.get(field.name());
                if (value != null) {
                    value(record.children[field.pos()], value, depth);
                } else if (!DefaultValues.write(
                        record.children[field.pos()],
                        Accessor.defaultValue(field),
                        out,
                        depth,
                        budget)) {
                    throw new ValueException(
                            "the field is required, because it has no valid default");
                }
            } catch (ValueException e) {
                throw e.inField(field.name());
            }
        }
    }

    private void array(AvroType itemType, JsonNode array, int depth) throws ValueException {
        expect(array.isArray(), "an array", array);
        out.startItems(array.size());
        for (int i = 0; i < array.size(); i++) {
            try {
                value(itemType, array.get(i), depth);
            } catch (ValueException e) {
                throw e.inItem(i);
            }
        }
        out.endItems();
    }

    private void map(AvroType valueType, JsonNode object, int depth) throws ValueException {
        expect(object.isObject(), "an object", object);
        out.startItems(object.size());
        for (Map.Entry<String, JsonNode> entry : object.properties()) {
            try {
                out.writeString(entry.getKey());
                value(valueType, entry.getValue(), depth);
            } catch (ValueException e) {
                throw e.inField(entry.getKey());
            }
        }
        out.endItems();
    }

    private void union(AvroType union, JsonNode value, int depth) throws ValueException {
        int index = union.unionForm.bareBranch(value.getNodeType());
        JsonNode content = value;
        if (index < 0 && value.isObject() && value.size() == 1) {
            index = union.indexOf(value.fieldNames().next());
            content = value.elements().next();
        }
        if (index < 0) {
            boolean acceptsWrapper = union.unionForm.bareBranch(JsonNodeType.OBJECT) < 0;
            String form = acceptsWrapper ? "{\"TYPE\": value} with" : "a value of";
            throw ValueException.expected(form + " one of the types " + memberNames(union), value);
        }
        out.writeLong(index);
        value(union.children[index], content, depth);
    }

    private long integer(AvroType type, JsonNode value) throws ValueException {
        if (value.isTextual() && type.logicalType instanceof TemporalType temporal) {
            budget.spend(TemporalType.CONVERSION_STEPS);
            return temporal.fromJson(value);
        }
        String expected = type.kind == Schema.Type.INT ? "a 32-bit integer" : "a 64-bit integer";
        expect(value.isNumber(), expected, value);
        try {
            BigDecimal number = value.decimalValue();
            return type.kind == Schema.Type.INT ? number.intValueExact() : number.longValueExact();
        } catch (ArithmeticException e) {
            throw ValueException.expected(expected, value);
        }
    }

    private double floatingPoint(Schema.Type kind, JsonNode value) throws ValueException {
        if (value.isTextual() && NOT_FINITE.contains(value.textValue())) {
            return Double.parseDouble(value.textValue());
        }
        expect(value.isNumber(), "a number", value);
        budget.spend(8);
        double number = kind == Schema.Type.FLOAT ? value.floatValue() : value.doubleValue();
        if (!Double.isFinite(number)) {
            throw ValueException.expected("a number in the range of a " + kind.getName(), value);
        }
        return number;
    }

    private byte[] binary(AvroType type, JsonNode value) throws ValueException {
        return switch (type.logicalType) {
            case DecimalType decimal ->
                    value.size() == 1 && value.has(DecimalType.RAW_PROPERTY)
                            ? base64(value.get(DecimalType.RAW_PROPERTY))
                            : decimal.fromJson(value, type.fixedBytes, budget);
            case LogicalType.FixedUuid uuid -> uuid.fromJson(value);
            case null, default -> base64(value);
        };
    }

    /// Requires the padding, so that most plain text is an error instead of arbitrary bytes.
    private static byte[] base64(JsonNode value) throws ValueException {
        String expected = "a string in Base64 with padding";
        expect(value.isTextual() && value.textValue().length() % 4 == 0, expected, value);
        try {
            return Base64.getDecoder().decode(value.textValue());
        } catch (IllegalArgumentException e) {
            throw ValueException.expected(expected, value);
        }
    }

    private static String memberNames(AvroType type) {
        var names =
                switch (type.kind) {
                    case RECORD -> type.fields.stream().map(Field::name);
                    case ENUM -> type.symbols.stream();
                    default -> Arrays.stream(type.children).map(AvroType::label);
                };
        String end = type.children.length + type.symbols.size() > MAX_LISTED_NAMES ? ", ...]" : "]";
        return names.limit(MAX_LISTED_NAMES).collect(Collectors.joining(", ", "[", end));
    }

    private static void expect(boolean matches, String expected, JsonNode found)
            throws ValueException {
        if (!matches) {
            throw ValueException.expected(expected, found);
        }
    }
}
