// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Random;

/// Tests the lookups and the capacity limit of [OffsetMap].
class OffsetMapTest {

    @AutoClose private OffsetMap offsets;

    private static ByteBuffer key(int number) {
        return ByteBuffer.allocate(4).putInt(0, number);
    }

    @Test
    void returnsLatestOffsetOfEachKey() {
        offsets = new OffsetMap(1L << 50, 1_000, 7);
        var expected = new HashMap<Integer, Long>();
        var random = new Random(3);
        for (long offset = 0; offset < 20_000; offset++) {
            var number = random.nextInt(1_000);
            assertThat(offsets.put(key(number), offset)).isTrue();
            expected.put(number, offset);
        }

        for (var number = 0; number < 1_100; number++) {
            assertThat(offsets.latestOffset(key(number)))
                    .isEqualTo(expected.getOrDefault(number, -1L));
        }
    }

    @Test
    void fullMapRejectsNewKeysButUpdatesKnownOnes() {
        offsets = new OffsetMap(1_000, Long.MAX_VALUE, 7);
        var count = 0;
        while (offsets.put(key(count), count)) {
            count++;
        }

        assertThat(count).isBetween(10, 40);
        assertThat(offsets.latestOffset(key(count))).isEqualTo(-1);
        assertThat(offsets.put(key(0), 500)).isTrue();
        assertThat(offsets.latestOffset(key(0))).isEqualTo(500);
    }
}
