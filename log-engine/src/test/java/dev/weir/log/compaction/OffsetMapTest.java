// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Tests the lookups and the capacity limit of [OffsetMap].
class OffsetMapTest {

    @AutoClose private OffsetMap offsets;

    /// A negative number stands for a record without a key.
    private static RecordBatch batch(long baseOffset, int... keys) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (int key : keys) {
            builder.tryAppend(
                    0,
                    key < 0 ? null : ByteBuffer.allocate(4).putInt(key).array(),
                    new byte[0],
                    List.of());
        }
        var bytes = builder.build();
        RecordBatch.stamp(bytes, 0, baseOffset, 0);
        return RecordBatch.at(bytes, 0);
    }

    private List<Integer> supersededIndexes(RecordBatch batch) {
        var indexes = new ArrayList<Integer>();
        offsets.lookUpAll(
                batch,
                (index, _, _, isSuperseded) -> {
                    if (isSuperseded) {
                        indexes.add(index);
                    }
                });
        return indexes;
    }

    @Test
    void allButTheLatestRecordOfEachKeyAreSuperseded() {
        offsets = new OffsetMap(1L << 50, 1_000, new SipHash(1, 2));
        int[] keys = new Random(3).ints(20_000, -50, 1_000).toArray();
        var latest = new HashMap<Integer, Integer>();
        IntStream.range(0, keys.length).forEach(i -> latest.put(keys[i], i));

        assertThat(offsets.putAll(batch(100, keys), 0)).isEqualTo(20_100);

        assertThat(supersededIndexes(batch(100, keys)))
                .isEqualTo(
                        IntStream.range(0, keys.length)
                                .filter(i -> keys[i] >= 0 && latest.get(keys[i]) > i)
                                .boxed()
                                .toList());
        assertThat(supersededIndexes(batch(0, 1_000, 5, 1_001))).containsExactly(1);
    }

    @Test
    void fullMapRejectsNewKeysButUpdatesKnownOnes() {
        offsets = new OffsetMap(640, Long.MAX_VALUE, new SipHash(1, 2));

        assertThat(offsets.putAll(batch(100, IntStream.range(0, 99).toArray()), 110))
                .isEqualTo(140);

        assertThat(supersededIndexes(batch(0, 9, 10, 39, 40))).containsExactly(1, 2);
        assertThat(offsets.putAll(batch(500, 10), 0)).isEqualTo(501);
        assertThat(supersededIndexes(batch(499, 10))).containsExactly(0);
    }

    @Test
    void rejectsOffsetsThatAreTooFarFromTheFirst() {
        offsets = new OffsetMap(640, 10, new SipHash(1, 2));
        long first = 1L << 60;
        long last = first + (1L << 40) - 2;
        offsets.putAll(batch(first, 1), 0);

        assertThat(offsets.putAll(batch(last, 1, 2), 0)).isEqualTo(last + 1);

        assertThat(supersededIndexes(batch(last - 2, 2, 1, 1))).containsExactly(1);
    }
}
