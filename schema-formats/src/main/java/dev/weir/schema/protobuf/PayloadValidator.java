// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.WireFormat;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/// Checks an encoded message in one pass, without building it.
///
/// Fields that the schema lacks are valid if they are well-formed, because serializers pass on the
/// unknown fields of messages that they have read.
final class PayloadValidator {
    private final WireReader in;
    private final TypeIndex types;
    private final WorkBudget budget;
    private GenericDescriptor location;

    private PayloadValidator(
            Descriptor type, ByteBuffer message, TypeIndex types, WorkBudget budget) {
        this.in = new WireReader(message);
        this.types = types;
        this.budget = budget;
        this.location = type;
    }

    /// Checks a buffer's remaining bytes.
    static void validate(Descriptor type, ByteBuffer message, TypeIndex types, WorkBudget budget)
            throws InvalidDataException {
        var validator = new PayloadValidator(type, message, types, budget);
        try {
            validator.message(type, message.limit(), 0, 0);
        } catch (InvalidDataException e) {
            throw new InvalidDataException(
                    validator.location.getFullName() + ": " + e.getMessage());
        }
    }

    /// @param endTag the tag that ends a group, or 0 for a message, which extends to `end`
    private void message(Descriptor type, int end, int endTag, int depth)
            throws InvalidDataException {
        WireReader.checkDepth(depth);
        int[] required = types.requiredNumbers(type);
        budget.spend(1 + required.length / 8);
        long seen = 0;
        BitSet seenMany = required.length > Long.SIZE ? new BitSet(required.length) : null;
        while (endTag != 0 || in.position() < end) {
            location = type;
            int tag = in.tag(end);
            if (tag == endTag) {
                break;
            }
            var field = types.field(type, WireFormat.getTagFieldNumber(tag));
            if (field == null) {
                in.skip(tag, end, depth, budget);
                continue;
            }
            int index =
                    field(field, tag, end, depth)
                            ? Arrays.binarySearch(required, field.getNumber())
                            : -1;
            if (index >= 0 && seenMany != null) {
                seenMany.set(index);
            } else if (index >= 0) {
                seen |= 1L << index;
            }
        }
        int missing =
                seenMany == null ? Long.numberOfTrailingZeros(~seen) : seenMany.nextClearBit(0);
        if (missing < required.length) {
            location = type.findFieldByNumber(required[missing]);
            throw new InvalidDataException("the required field has no valid value");
        }
    }

    /// Returns whether a consumer sees the field as set.
    private boolean field(FieldDescriptor field, int tag, int end, int depth)
            throws InvalidDataException {
        location = field;
        budget.spend(1);
        if (WireReader.isPacked(field, tag)) {
            int packedEnd = in.delimitedEnd(end);
            int wireType = WireReader.wireType(field);
            budget.spend((packedEnd - in.position()) / 8);
            while (in.position() < packedEnd) {
                in.number(wireType, packedEnd);
            }
            return true;
        }
        switch (field.getType()) {
            case MESSAGE -> message(field.getMessageType(), in.delimitedEnd(end), 0, depth + 1);
            case GROUP ->
                    message(field.getMessageType(), end, WireReader.endGroupTag(tag), depth + 1);
            case STRING, BYTES -> {
                int valueEnd = in.delimitedEnd(end);
                budget.spend((valueEnd - in.position()) / 16);
                if (requiresUtf8(field) && !in.skipUtf8(valueEnd)) {
                    throw new InvalidDataException("the string is not valid UTF-8");
                }
                in.seek(valueEnd);
            }
            case ENUM -> {
                int number = (int) in.varint(end);
                return !field.isRequired() || field.getEnumType().findValueByNumber(number) != null;
            }
            default -> in.number(WireFormat.getTagWireType(tag), end);
        }
        return true;
    }

    /// Returns whether consumers fail if a field holds invalid UTF-8.
    static boolean requiresUtf8(FieldDescriptor field) {
        // The test for proto3 is redundant, but much faster than the library's method.
        return field.getType() == FieldDescriptor.Type.STRING
                && (field.getFile().toProto().getSyntax().equals("proto3")
                        || field.needsUtf8Check());
    }
}
