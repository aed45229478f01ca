// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;

import dev.weir.schema.InvalidDataException;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.text.BoundedJson;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Set;

/// Converts integers, floating-point numbers, booleans and enum values between text and their bits
/// in the wire format.
final class NumericValues {
    private static final Set<String> NON_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    private NumericValues() {}

    static boolean isNonFinite(String text) {
        return NON_FINITE.contains(text);
    }

    static String format(FieldDescriptor field, long bits) {
        return switch (field.getType()) {
            case INT32, SFIXED32 -> Integer.toString((int) bits);
            case UINT32, FIXED32 -> Integer.toUnsignedString((int) bits);
            case UINT64, FIXED64 -> Long.toUnsignedString(bits);
            case SINT32 -> Integer.toString(CodedInputStream.decodeZigZag32((int) bits));
            case SINT64 -> Long.toString(CodedInputStream.decodeZigZag64(bits));
            case FLOAT -> Float.toString(Float.intBitsToFloat((int) bits));
            case DOUBLE -> Double.toString(Double.longBitsToDouble(bits));
            case BOOL -> Boolean.toString(bits != 0);
            case ENUM -> {
                var value = field.getEnumType().findValueByNumber((int) bits);
                yield value == null ? Integer.toString((int) bits) : value.getName();
            }
            default -> Long.toString(bits);
        };
    }

    static long parse(FieldDescriptor field, String text, WorkBudget budget)
            throws InvalidDataException {
        budget.spend(4L + text.length());
        try {
            return switch (field.getType()) {
                case INT32, SFIXED32 -> integer(text, 32, true);
                case INT64, SFIXED64 -> integer(text, 64, true);
                case UINT32, FIXED32 -> integer(text, 32, false);
                case UINT64, FIXED64 -> integer(text, 64, false);
                case SINT32 -> CodedOutputStream.encodeZigZag64(integer(text, 32, true));
                case SINT64 -> CodedOutputStream.encodeZigZag64(integer(text, 64, true));
                case FLOAT, DOUBLE ->
                        floatingPoint(text, field.getType() == FieldDescriptor.Type.FLOAT);
                case BOOL -> {
                    require(text.equals("true") || text.equals("false"));
                    yield text.equals("true") ? 1 : 0;
                }
                case ENUM -> {
                    var type = field.getEnumType();
                    budget.spend(type.getFullName().length() / 32);
                    var value =
                            !text.isEmpty() && text.charAt(0) > '9'
                                    ? type.findValueByName(text)
                                    : null;
                    yield value == null ? integer(text, 32, true) : value.getNumber();
                }
                default -> throw new NumberFormatException();
            };
        } catch (NumberFormatException | ArithmeticException e) {
            throw new InvalidDataException(
                    "\"" + text + "\" is not a valid " + Literals.typeName(field));
        }
    }

    private static long floatingPoint(String text, boolean single) {
        if (!isNonFinite(text)) {
            BigDecimal number = decimal(text);
            require(Double.isFinite(single ? number.floatValue() : number.doubleValue()));
        }
        return single
                ? Float.floatToIntBits(Float.parseFloat(text))
                : Double.doubleToLongBits(Double.parseDouble(text));
    }

    private static long integer(String text, int bits, boolean signed) {
        BigInteger value = decimal(text).toBigIntegerExact();
        require(
                signed
                        ? value.bitLength() < bits
                        : (value.signum() >= 0 && value.bitLength() <= bits));
        return value.longValue();
    }

    private static BigDecimal decimal(String text) {
        require(text.length() <= BoundedJson.MAX_NUMBER_DIGITS);
        var number = new BigDecimal(text);
        require(Math.abs((long) number.scale()) <= BoundedJson.MAX_NUMBER_DIGITS);
        return number.signum() == 0 ? BigDecimal.ZERO : number;
    }

    private static void require(boolean condition) {
        if (!condition) {
            throw new NumberFormatException();
        }
    }
}
