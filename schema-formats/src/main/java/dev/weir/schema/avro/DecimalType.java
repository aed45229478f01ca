// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import dev.weir.schema.WorkBudget;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Base64;

/// The logical type `decimal`, whose bytes are the unscaled value in two's complement.
///
/// Its JSON form is an exact number. Bytes that are empty, exceed the precision or are too long to
/// convert quickly have the form `{"base64": "..."}`, so that every value can be written back.
record DecimalType(int precision, int scale) implements LogicalType {

    static final String RAW_PROPERTY = "base64";

    /// Keeps numbers below [BoundedJson#MAX_NUMBER_DIGITS], as does [#MAX_SCALE].
    private static final int MAX_BYTES = 256;

    private static final int MAX_SCALE = 600;

    JsonNode toJson(byte[] bytes, WorkBudget budget) {
        if (bytes.length > 0 && bytes.length <= MAX_BYTES && scale <= MAX_SCALE) {
            budget.spend(4 + 2L * bytes.length + scale / 8);
            BigDecimal number = new BigDecimal(new BigInteger(bytes), scale);
            if (number.precision() <= precision) {
                return DecimalNode.valueOf(number);
            }
        }
        return JsonNodeFactory.instance
                .objectNode()
                .put(RAW_PROPERTY, Base64.getEncoder().encodeToString(bytes));
    }

    /// Converts a number without rounding it, and extends the sign to at least `minBytes`.
    byte[] fromJson(JsonNode value, int minBytes, WorkBudget budget) throws ValueException {
        if (scale > MAX_SCALE || minBytes > MAX_BYTES) {
            throw ValueException.expected("{\"base64\": ...} for a decimal of this size", value);
        }
        if (!value.isNumber()) {
            throw mismatch(value);
        }
        BigDecimal number = value.decimalValue();
        budget.spend(4 + Math.abs(scale - number.scale()) / 4);
        try {
            number = number.setScale(scale);
        } catch (ArithmeticException e) {
            throw mismatch(value);
        }
        if (number.precision() > precision) {
            throw mismatch(value);
        }
        byte[] unscaled = number.unscaledValue().toByteArray();
        byte[] bytes = new byte[Math.max(minBytes, unscaled.length)];
        Arrays.fill(bytes, (byte) (number.signum() < 0 ? -1 : 0));
        System.arraycopy(unscaled, 0, bytes, bytes.length - unscaled.length, unscaled.length);
        return bytes;
    }

    private ValueException mismatch(JsonNode value) {
        return ValueException.expected(
                "a number with at most "
                        + (precision - scale)
                        + " digits before the point and "
                        + scale
                        + " after it",
                value);
    }

    @Override
    public String toString() {
        return "decimal(" + precision + ", " + scale + ")";
    }
}
