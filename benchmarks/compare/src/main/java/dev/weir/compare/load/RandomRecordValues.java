// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.util.Arrays;
import java.util.Random;

/// Generates random record values for the Kafka load generators in the same way as `weir bench`, so
/// that values cost both clients the same.
final class RandomRecordValues {

    /// The size of the pool of random bytes from which values are sliced, so that values cost no
    /// CPU to generate and are incompressible.
    private static final int POOL_BYTES = 1 << 22;

    private static final int VALUE_COUNT = 64;

    private RandomRecordValues() {}

    /// Returns values to send in rotation. They can be reused because the producer copies them.
    static byte[][] of(int recordSize) {
        var pool = new byte[Math.max(POOL_BYTES, recordSize)];
        new Random(1).nextBytes(pool);
        var values = new byte[VALUE_COUNT][];
        for (var i = 0; i < VALUE_COUNT; i++) {
            var from = (int) ((long) (pool.length - recordSize) * i / VALUE_COUNT);
            values[i] = Arrays.copyOfRange(pool, from, from + recordSize);
        }
        return values;
    }
}
