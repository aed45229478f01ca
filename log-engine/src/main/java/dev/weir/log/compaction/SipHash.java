// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import java.nio.ByteBuffer;

/// Computes SipHash-2-4 with a 128-bit result (Aumasson and Bernstein, "SipHash: a fast short-input
/// PRF", 2012). Without the secret key, two inputs with the same hash can only be found by chance.
///
/// The JDK has no SipHash, and Guava's has 64 bits and allocates for each input. Not thread-safe.
final class SipHash {

    private static final int COMPRESSION_ROUNDS = 2;
    private static final int FINALIZATION_ROUNDS = 4;

    private final long secret0;
    private final long secret1;
    private long v0;
    private long v1;
    private long v2;
    private long v3;
    private long first;
    private long second;

    /// Takes the two halves of a secret, which must be unpredictable.
    SipHash(long secret0, long secret1) {
        this.secret0 = secret0;
        this.secret1 = secret1;
    }

    /// Hashes a range of a big-endian buffer. The result is in [#first] and [#second].
    void hash(ByteBuffer input, int position, int lengthBytes) {
        v0 = secret0 ^ 0x736f6d6570736575L;
        v1 = secret1 ^ 0x646f72616e646f6dL ^ 0xee;
        v2 = secret0 ^ 0x6c7967656e657261L;
        v3 = secret1 ^ 0x7465646279746573L;
        int end = position + lengthBytes;
        int at = position;
        for (; end - at >= Long.BYTES; at += Long.BYTES) {
            compress(Long.reverseBytes(input.getLong(at)));
        }
        long lastWord = (long) lengthBytes << 56;
        for (int shift = 0; at < end; at++, shift += Byte.SIZE) {
            lastWord |= (input.get(at) & 0xffL) << shift;
        }
        compress(lastWord);
        v2 ^= 0xee;
        first = finish();
        v1 ^= 0xdd;
        second = finish();
    }

    long first() {
        return first;
    }

    long second() {
        return second;
    }

    private void compress(long word) {
        v3 ^= word;
        mix(COMPRESSION_ROUNDS);
        v0 ^= word;
    }

    private long finish() {
        mix(FINALIZATION_ROUNDS);
        return v0 ^ v1 ^ v2 ^ v3;
    }

    private void mix(int rounds) {
        long a = v0;
        long b = v1;
        long c = v2;
        long d = v3;
        for (int round = 0; round < rounds; round++) {
            a += b;
            c += d;
            b = Long.rotateLeft(b, 13) ^ a;
            d = Long.rotateLeft(d, 16) ^ c;
            a = Long.rotateLeft(a, 32) + d;
            c += b;
            b = Long.rotateLeft(b, 17) ^ c;
            d = Long.rotateLeft(d, 21) ^ a;
            c = Long.rotateLeft(c, 32);
        }
        v0 = a;
        v1 = b;
        v2 = c;
        v3 = d;
    }
}
