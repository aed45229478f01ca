// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static com.google.protobuf.WireFormat.WIRETYPE_END_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_FIXED32;
import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_START_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaLimits;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;

/// Reads Protobuf's wire format from a buffer without copying it or changing its position.
///
/// Each method takes `end`, the buffer index at which the enclosing value ends. Not thread-safe.
final class WireReader {
    private final ByteBuffer buffer;
    private int position;

    WireReader(ByteBuffer buffer) {
        this.buffer = buffer;
        this.position = buffer.position();
    }

    int position() {
        return position;
    }

    void seek(int index) {
        position = index;
    }

    /// Returns the wire type of a single value of a field.
    static int wireType(FieldDescriptor field) {
        return field.getLiteType().getWireType();
    }

    /// Returns whether a tag starts packed values of its field, rather than a single value.
    ///
    /// @throws InvalidDataException if it starts neither
    static boolean isPacked(FieldDescriptor field, int tag) throws InvalidDataException {
        int actual = WireFormat.getTagWireType(tag);
        if (actual == wireType(field)) {
            return false;
        }
        if (actual == WIRETYPE_LENGTH_DELIMITED && field.isPackable()) {
            return true;
        }
        throw new InvalidDataException(
                "wire type " + actual + " does not match the type " + Literals.typeName(field));
    }

    static int endGroupTag(int startTag) {
        return startTag - WIRETYPE_START_GROUP + WIRETYPE_END_GROUP;
    }

    static void checkDepth(int depth) throws InvalidDataException {
        if (depth > SchemaLimits.MAX_DEPTH) {
            throw new InvalidDataException(
                    "messages are nested more than " + SchemaLimits.MAX_DEPTH + " levels deep");
        }
    }

    long varint(int end) throws InvalidDataException {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = next(end);
            if (shift == 63 && (next & ~1) != 0) {
                throw new InvalidDataException("a varint has more than 64 bits");
            }
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    int tag(int end) throws InvalidDataException {
        int start = position;
        long tag = varint(end);
        if (tag < 8 || tag > 0xffff_ffffL || position - start > 5) {
            throw new InvalidDataException("the tag " + tag + " has no valid field number");
        }
        return (int) tag;
    }

    /// Reads a length, and returns the index at which the value that follows it ends.
    int delimitedEnd(int end) throws InvalidDataException {
        int start = position;
        long length = varint(end);
        if (position - start > 5) {
            throw new InvalidDataException("a length takes more than 5 bytes");
        }
        if (length > end - position) {
            throw new InvalidDataException(
                    "the data is truncated: a value has "
                            + length
                            + " bytes, but only "
                            + (end - position)
                            + " remain");
        }
        return position + (int) length;
    }

    /// Reads the bits of a varint or of a value with a fixed size.
    long number(int wireType, int end) throws InvalidDataException {
        if (wireType == WIRETYPE_VARINT) {
            return varint(end);
        }
        int bits = wireType == WIRETYPE_FIXED32 ? 32 : 64;
        long value = 0;
        for (int shift = 0; shift < bits; shift += 8) {
            value |= (next(end) & 0xffL) << shift;
        }
        return value;
    }

    /// Skips the value that follows a tag.
    void skip(int tag, int end, int depth, WorkBudget budget) throws InvalidDataException {
        budget.spend(1);
        int wireType = WireFormat.getTagWireType(tag);
        switch (wireType) {
            case WIRETYPE_VARINT, WIRETYPE_FIXED32, WIRETYPE_FIXED64 -> number(wireType, end);
            case WIRETYPE_LENGTH_DELIMITED -> seek(delimitedEnd(end));
            case WIRETYPE_START_GROUP -> {
                checkDepth(depth + 1);
                for (int inner = tag(end); inner != endGroupTag(tag); inner = tag(end)) {
                    skip(inner, end, depth + 1, budget);
                }
            }
            default ->
                    throw new InvalidDataException(
                            "field "
                                    + WireFormat.getTagFieldNumber(tag)
                                    + " has the unexpected wire type "
                                    + wireType);
        }
    }

    /// Reads up to `end`, and returns whether the bytes are well-formed UTF-8.
    boolean skipUtf8(int end) {
        while (position < end) {
            if (end - position >= Long.BYTES
                    && (buffer.getLong(position) & 0x8080_8080_8080_8080L) == 0) {
                position += Long.BYTES;
                continue;
            }
            int lead = buffer.get(position++) & 0xff;
            if (lead >= 0x80 && !skipContinuation(lead, end)) {
                return false;
            }
        }
        return true;
    }

    /// Checks the rest of a character against table 3-7 of the Unicode Standard.
    private boolean skipContinuation(int lead, int end) {
        int count = lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
        if (lead < 0xc2 || lead > 0xf4 || count > end - position) {
            return false;
        }
        int min = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
        int max = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
        for (int i = 0; i < count; i++) {
            int next = buffer.get(position++) & 0xff;
            if (next < min || next > max) {
                return false;
            }
            min = 0x80;
            max = 0xbf;
        }
        return true;
    }

    private byte next(int end) throws InvalidDataException {
        if (position >= end) {
            throw new InvalidDataException("the data is truncated");
        }
        return buffer.get(position++);
    }
}
