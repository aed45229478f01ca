// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import org.apache.avro.Schema;

import java.nio.ByteBuffer;

/// Checks that bytes are exactly one value in Avro's binary encoding.
///
/// It runs for every record that is produced to a topic with payload validation, so it allocates
/// nothing unless the data is invalid. Values can have a size of zero, so each one costs a step.
final class PayloadValidator {

    private PayloadValidator() {}

    static void validate(AvroType root, ByteBuffer in, WorkBudget budget) throws ValueException {
        budget.spend(1 + in.remaining() / 16);
        value(root, in, 0, budget);
        if (in.hasRemaining()) {
            throw new ValueException(in.remaining() + " bytes follow the end of the value");
        }
    }

    /// Returns the depth inside a record, array or map, if it is within the limit.
    static int enter(int depth) throws ValueException {
        if (depth >= SchemaLimits.MAX_DEPTH) {
            throw new ValueException(
                    "values are nested more than " + SchemaLimits.MAX_DEPTH + " levels deep");
        }
        return depth + 1;
    }

    private static void value(AvroType type, ByteBuffer in, int depth, WorkBudget budget)
            throws ValueException {
        switch (type.kind) {
            case NULL -> {}
            case BOOLEAN -> checkIndex("boolean", BinaryInput.readByte(in), 2);
            case INT -> BinaryInput.readInt(in);
            case LONG -> BinaryInput.readLong(in);
            case FLOAT -> BinaryInput.skip(in, Float.BYTES);
            case DOUBLE -> BinaryInput.skip(in, Double.BYTES);
            case BYTES -> BinaryInput.skip(in, BinaryInput.readLong(in));
            case STRING -> BinaryInput.skipString(in);
            case FIXED -> BinaryInput.skip(in, type.fixedBytes);
            case ENUM -> checkIndex("enum index", BinaryInput.readInt(in), type.symbols.size());
            case RECORD -> fields(type, in, enter(depth), budget);
            case ARRAY, MAP -> blocks(type, in, enter(depth), budget);
            case UNION -> {
                int index = BinaryInput.readInt(in);
                checkIndex("union index", index, type.children.length);
                value(type.children[index], in, depth, budget);
            }
        }
    }

    private static void fields(AvroType record, ByteBuffer in, int depth, WorkBudget budget)
            throws ValueException {
        AvroType[] types = record.children;
        budget.spend(types.length);
        for (int i = 0; i < types.length; i++) {
            try {
                value(types[i], in, depth, budget);
            } catch (ValueException e) {
                throw e.inField(record.fields.get(i).name());
            }
        }
    }

    /// Checks an array or map. Each block starts with its item count. A negative count is followed
    /// by the block's size, on which a consumer relies when it skips the field.
    private static void blocks(AvroType type, ByteBuffer in, int depth, WorkBudget budget)
            throws ValueException {
        long index = 0;
        for (long count = BinaryInput.readLong(in); count != 0; count = BinaryInput.readLong(in)) {
            if (count != (int) count) {
                throw new ValueException("the item count " + count + " is out of range");
            }
            long declaredBytes = count < 0 ? BinaryInput.readLong(in) : 0;
            int start = in.position();
            for (long end = index + Math.abs(count); index < end; index++) {
                budget.spend(1);
                try {
                    if (type.kind == Schema.Type.MAP) {
                        BinaryInput.skipString(in);
                    }
                    value(type.children[0], in, depth, budget);
                } catch (ValueException e) {
                    throw e.inItem(index);
                }
            }
            if (count < 0 && declaredBytes != in.position() - start) {
                throw new ValueException(
                        "a block declares "
                                + declaredBytes
                                + " bytes, but has "
                                + (in.position() - start));
            }
        }
    }

    private static void checkIndex(String role, int index, int count) throws ValueException {
        if (index < 0 || index >= count) {
            throw new ValueException(
                    "the " + role + " " + index + " is not between 0 and " + (count - 1));
        }
    }
}
