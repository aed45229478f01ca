// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.WorkBudget;

import org.apache.avro.Schema;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Collects the primitives of Avro's binary encoding, up to a size limit. Not thread-safe.
final class BinaryOutput {

    private final int maxBytes;
    private final WorkBudget budget;
    private byte[] bytes = new byte[64];
    private int size;

    BinaryOutput(int maxBytes, WorkBudget budget) {
        this.maxBytes = maxBytes;
        this.budget = budget;
    }

    void writeBoolean(boolean value) throws ValueException {
        writeByte(value ? 1 : 0);
    }

    void writeLong(long value) throws ValueException {
        long bits = (value << 1) ^ (value >> 63);
        for (; (bits & ~0x7fL) != 0; bits >>>= 7) {
            writeByte(bits | 0x80);
        }
        writeByte(bits);
    }

    /// Writes a `float` or a `double`.
    void writeFloatingPoint(Schema.Type kind, double value) throws ValueException {
        boolean isFloat = kind == Schema.Type.FLOAT;
        long bits = isFloat ? Float.floatToIntBits((float) value) : Double.doubleToLongBits(value);
        for (int shift = 0; shift < (isFloat ? Float.SIZE : Double.SIZE); shift += Byte.SIZE) {
            writeByte(bits >>> shift);
        }
    }

    void writeString(String value) throws ValueException {
        for (int i = 0; i < value.length(); i++) {
            // A pair is one code point, whose second half is skipped.
            if (Character.isSurrogate(value.charAt(i))
                    && Character.isBmpCodePoint(value.codePointAt(i++))) {
                throw new ValueException(
                        "the string has an unpaired surrogate, which UTF-8 cannot encode");
            }
        }
        writeBytes(value.getBytes(StandardCharsets.UTF_8));
    }

    void writeBytes(byte[] value) throws ValueException {
        writeLong(value.length);
        writeFixed(value);
    }

    void writeFixed(byte[] value) throws ValueException {
        budget.spend(value.length / 4);
        reserve(value.length);
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
    }

    /// Starts an array or map, which [#endItems] must end.
    void startItems(int count) throws ValueException {
        if (count > 0) {
            writeLong(count);
        }
    }

    void endItems() throws ValueException {
        writeLong(0);
    }

    byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    int size() {
        return size;
    }

    void truncateTo(int sizeBytes) {
        size = sizeBytes;
    }

    private void writeByte(long value) throws ValueException {
        reserve(1);
        bytes[size++] = (byte) value;
    }

    private void reserve(int sizeBytes) throws ValueException {
        if (sizeBytes > maxBytes - size) {
            throw new ValueException(
                    "the encoded data is longer than the limit of " + maxBytes + " bytes");
        }
        if (sizeBytes > bytes.length - size) {
            bytes = Arrays.copyOf(bytes, Math.clamp(2L * bytes.length, size + sizeBytes, maxBytes));
        }
    }
}
