// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static com.google.protobuf.WireFormat.WIRETYPE_END_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_FIXED32;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_START_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import java.util.Arrays;

/// Writes Protobuf's wire format up to a size limit. The length of a nested value is inserted when
/// the value is complete, so no message has to be built. Not thread-safe.
final class WireWriter {
    private final int maxBytes;
    private final WorkBudget budget;
    private byte[] bytes = new byte[64];
    private int size;

    WireWriter(int maxBytes, WorkBudget budget) {
        this.maxBytes = maxBytes;
        this.budget = budget;
    }

    void varint(long value) throws InvalidDataException {
        reserve(CodedOutputStream.computeUInt64SizeNoTag(value));
        size = putVarint(size, value);
    }

    /// Writes a tag and the bits that [NumericValues#parse] returned.
    void number(FieldDescriptor field, long bits) throws InvalidDataException {
        tag(field, WireReader.wireType(field));
        numberWithoutTag(field, bits);
    }

    void numberWithoutTag(FieldDescriptor field, long bits) throws InvalidDataException {
        int wireType = WireReader.wireType(field);
        if (wireType == WIRETYPE_VARINT) {
            varint(bits);
            return;
        }
        int count = wireType == WIRETYPE_FIXED32 ? 4 : 8;
        reserve(count);
        for (int i = 0; i < count; i++) {
            bytes[size++] = (byte) (bits >>> (8 * i));
        }
    }

    void bytes(FieldDescriptor field, byte[] value) throws InvalidDataException {
        tag(field, WIRETYPE_LENGTH_DELIMITED);
        varint(value.length);
        raw(value);
    }

    void raw(byte[] value) throws InvalidDataException {
        reserve(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
    }

    /// Starts a message, a group or packed values, and returns the argument for [#end].
    int begin(FieldDescriptor field) throws InvalidDataException {
        tag(
                field,
                field.getType() == FieldDescriptor.Type.GROUP
                        ? WIRETYPE_START_GROUP
                        : WIRETYPE_LENGTH_DELIMITED);
        return size;
    }

    void end(FieldDescriptor field, int start) throws InvalidDataException {
        if (field.getType() == FieldDescriptor.Type.GROUP) {
            tag(field, WIRETYPE_END_GROUP);
            return;
        }
        int length = size - start;
        int prefixBytes = CodedOutputStream.computeUInt32SizeNoTag(length);
        reserve(prefixBytes);
        budget.spend(length / 128);
        System.arraycopy(bytes, start, bytes, start + prefixBytes, length);
        size = putVarint(start, length) + length;
    }

    byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    private void tag(FieldDescriptor field, int wireType) throws InvalidDataException {
        varint(((long) field.getNumber() << 3) | wireType);
    }

    private int putVarint(int start, long value) {
        int index = start;
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[index++] = (byte) (rest | 0x80);
        }
        bytes[index] = (byte) rest;
        return index + 1;
    }

    private void reserve(int count) throws InvalidDataException {
        if (count > maxBytes - size) {
            throw new InvalidDataException(
                    "the payload is longer than the limit of " + maxBytes + " bytes");
        }
        budget.spend(1 + count / 4);
        if (count > bytes.length - size) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(maxBytes, 2L * size + count));
        }
    }
}
