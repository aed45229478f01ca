// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import java.nio.ByteBuffer;

/// Reads the primitives of Avro's binary encoding at a buffer's position, without allocating.
final class BinaryInput {

    private static final long HIGH_BITS = 0x8080808080808080L;

    private BinaryInput() {}

    static byte readByte(ByteBuffer in) throws ValueException {
        if (!in.hasRemaining()) {
            throw new ValueException("the data ends before the value is complete");
        }
        return in.get();
    }

    static int readInt(ByteBuffer in) throws ValueException {
        return (int) readZigZag(in, Integer.SIZE);
    }

    static long readLong(ByteBuffer in) throws ValueException {
        return readZigZag(in, Long.SIZE);
    }

    private static long readZigZag(ByteBuffer in, int maxBits) throws ValueException {
        byte next = readByte(in);
        long bits = next & 0x7f;
        for (int shift = 7; next < 0; shift += 7) {
            next = readByte(in);
            if (shift + 7 > maxBits && (next >> (maxBits - shift)) != 0) {
                throw new ValueException("an integer has more than " + maxBits + " bits");
            }
            bits |= (next & 0x7fL) << shift;
        }
        return (bits >>> 1) ^ -(bits & 1);
    }

    /// Reads a little-endian number, whatever the buffer's byte order.
    static long readLittleEndian(ByteBuffer in, int sizeBytes) throws ValueException {
        long bits = 0;
        for (int i = 0; i < sizeBytes; i++) {
            bits |= (readByte(in) & 0xffL) << (Byte.SIZE * i);
        }
        return bits;
    }

    static void skip(ByteBuffer in, long sizeBytes) throws ValueException {
        if (sizeBytes < 0 || sizeBytes > in.remaining()) {
            throw invalidLength(sizeBytes, in);
        }
        in.position(in.position() + (int) sizeBytes);
    }

    private static ValueException invalidLength(long sizeBytes, ByteBuffer in) {
        return new ValueException(
                sizeBytes < 0
                        ? "the length " + sizeBytes + " is negative"
                        : "the data ends after "
                                + in.remaining()
                                + " of the value's "
                                + sizeBytes
                                + " bytes");
    }

    /// Skips a string and checks its UTF-8, because consumers in Python fail on malformed text.
    static void skipString(ByteBuffer in) throws ValueException {
        long sizeBytes = readLong(in);
        int index = in.position();
        skip(in, sizeBytes);
        int end = in.position();
        while (index < end) {
            if (end - index >= Long.BYTES && (in.getLong(index) & HIGH_BITS) == 0) {
                index += Long.BYTES;
            } else {
                index += in.get(index) >= 0 ? 1 : sequenceLength(in, index, end);
            }
        }
    }

    /// Checks the UTF-8 sequence of a character outside ASCII, and returns its length in bytes.
    private static int sequenceLength(ByteBuffer in, int start, int end) throws ValueException {
        int first = in.get(start) & 0xff;
        int length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
        boolean isValid = first >= 0xc2 && first <= 0xf4 && length <= end - start;
        // The second byte's range excludes overlong forms, surrogates and values above U+10FFFF.
        int min = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
        int max = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
        for (int i = 1; isValid && i < length; i++) {
            int next = in.get(start + i) & 0xff;
            isValid = next >= min && next <= max;
            min = 0x80;
            max = 0xbf;
        }
        if (!isValid) {
            throw new ValueException("the string is not valid UTF-8");
        }
        return length;
    }
}
