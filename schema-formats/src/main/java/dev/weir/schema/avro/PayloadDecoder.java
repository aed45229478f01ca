// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.FloatNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;

import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;
import dev.weir.schema.text.BoundedJson.LimitedWriter;

import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;
import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/// Converts a payload to JSON. [PayloadValidator] must have accepted the payload, which bounds its
/// depth, lengths and indexes. Not thread-safe.
final class PayloadDecoder {

    private static final int MAX_UTF8_BYTES_PER_CHAR = 3;

    /// Bytes up to this size are copied without a check, because a decimal's text can be shorter.
    private static final int SMALL_VALUE_BYTES = 1024;

    private final ByteBuffer in;
    private final LimitedWriter text;
    private final JsonGenerator out;
    private final WorkBudget budget;

    private PayloadDecoder(
            ByteBuffer in, LimitedWriter text, JsonGenerator out, WorkBudget budget) {
        this.in = in;
        this.text = text;
        this.out = out;
        this.budget = budget;
    }

    static String toJson(AvroType root, ByteBuffer in, int maxChars, WorkBudget budget)
            throws ValueException {
        LimitedWriter text = new LimitedWriter(maxChars);
        try (JsonGenerator out = BoundedJson.generator(text)) {
            PayloadDecoder decoder = new PayloadDecoder(in, text, out, budget);
            if (root.kind == Schema.Type.BYTES) {
                decoder.write(root, decoder.binary(root, in.remaining()));
            } else {
                decoder.value(root);
            }
        } catch (IOException e) {
            throw new ValueException(String.valueOf(e.getMessage()));
        }
        return text.toString();
    }

    private void value(AvroType type) throws IOException, ValueException {
        budget.spend(2);
        write(type, scalar(type));
    }

    /// Reads a value that contains no others. Returns null without reading for any other type.
    private @Nullable JsonNode scalar(AvroType type) throws IOException, ValueException {
        return switch (type.kind) {
            case NULL -> NullNode.getInstance();
            case BOOLEAN -> BooleanNode.valueOf(BinaryInput.readByte(in) == 1);
            case INT, LONG -> integer(type, BinaryInput.readLong(in));
            case FLOAT ->
                    quoteIfNotFinite(
                            FloatNode.valueOf(
                                    Float.intBitsToFloat(
                                            (int) BinaryInput.readLittleEndian(in, Float.BYTES))));
            case DOUBLE ->
                    quoteIfNotFinite(
                            DoubleNode.valueOf(
                                    Double.longBitsToDouble(
                                            BinaryInput.readLittleEndian(in, Double.BYTES))));
            case STRING -> TextNode.valueOf(string());
            case BYTES -> binary(type, BinaryInput.readLong(in));
            case FIXED -> binary(type, type.fixedBytes);
            case ENUM -> TextNode.valueOf(charged(type.symbols.get(BinaryInput.readInt(in))));
            case RECORD, ARRAY, MAP, UNION -> null;
        };
    }

    private void write(AvroType type, @Nullable JsonNode scalar)
            throws IOException, ValueException {
        if (scalar instanceof DecimalNode decimal) {
            out.writeNumber(decimal.decimalValue().toPlainString());
        } else if (scalar != null) {
            BoundedJson.write(scalar, false, out);
        } else if (type.kind == Schema.Type.UNION) {
            union(type);
        } else if (type.kind == Schema.Type.ARRAY) {
            out.writeStartArray();
            blocks(type);
            out.writeEndArray();
        } else if (type.kind == Schema.Type.MAP) {
            out.writeStartObject();
            blocks(type);
            out.writeEndObject();
        } else {
            out.writeStartObject();
            for (Field field : type.fields) {
                out.writeFieldName(charged(field.name()));
                value(type.children[field.pos()]);
            }
            out.writeEndObject();
        }
    }

    private void union(AvroType union) throws IOException, ValueException {
        int index = BinaryInput.readInt(in);
        AvroType branch = union.children[index];
        JsonNode scalar = scalar(branch);
        JsonNodeType jsonType =
                scalar == null ? UnionJsonForm.usualJsonType(branch) : scalar.getNodeType();
        if (union.unionForm.bareBranch(jsonType) == index) {
            write(branch, scalar);
        } else {
            out.writeStartObject();
            out.writeFieldName(charged(branch.label()));
            write(branch, scalar);
            out.writeEndObject();
        }
    }

    private void blocks(AvroType type) throws IOException, ValueException {
        for (long count = BinaryInput.readLong(in); count != 0; count = BinaryInput.readLong(in)) {
            if (count < 0) {
                BinaryInput.readLong(in); // The block's size.
            }
            for (long left = Math.abs(count); left > 0; left--) {
                if (type.kind == Schema.Type.MAP) {
                    out.writeFieldName(string());
                }
                value(type.children[0]);
            }
        }
    }

    private JsonNode integer(AvroType type, long value) {
        if (type.logicalType instanceof TemporalType temporal) {
            budget.spend(TemporalType.CONVERSION_STEPS);
            return temporal.toJson(value);
        }
        return LongNode.valueOf(value);
    }

    private static JsonNode quoteIfNotFinite(JsonNode number) {
        return Double.isFinite(number.doubleValue()) ? number : TextNode.valueOf(number.asText());
    }

    private JsonNode binary(AvroType type, long sizeBytes) throws IOException {
        byte[] bytes = take(sizeBytes, sizeBytes);
        return switch (type.logicalType) {
            case DecimalType decimal -> decimal.toJson(bytes, budget);
            case LogicalType.FixedUuid uuid -> uuid.toJson(bytes);
            case null, default -> TextNode.valueOf(Base64.getEncoder().encodeToString(bytes));
        };
    }

    private String string() throws IOException, ValueException {
        long sizeBytes = BinaryInput.readLong(in);
        return new String(
                take(sizeBytes, sizeBytes / MAX_UTF8_BYTES_PER_CHAR), StandardCharsets.UTF_8);
    }

    /// Copies bytes, unless their JSON of at least `minChars` would exceed the limit.
    private byte[] take(long sizeBytes, long minChars) throws IOException {
        if (sizeBytes > SMALL_VALUE_BYTES) {
            text.checkCapacity(minChars);
        }
        budget.spend(sizeBytes / 2);
        byte[] bytes = new byte[(int) sizeBytes];
        in.get(bytes);
        return bytes;
    }

    /// Spends the steps for a name from the schema, which the payload's size does not reflect.
    private String charged(String name) {
        budget.spend(name.length() / 8);
        return name;
    }
}
