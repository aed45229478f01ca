// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import java.util.Arrays;
import java.util.Random;

/// What Kafka's producer is given to send: made in the way of `weir bench`, so that a value costs
/// both clients the same.
final class RandomRecordValues {

    /// Random bytes that all values are cut from, so that a value costs no CPU and no codec shrinks
    /// it.
    private static final int POOL_BYTES = 1 << 22;

    private static final int VALUE_COUNT = 64;

    private RandomRecordValues() {}

    /// Values to send in turn; the producer copies them.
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
