// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogFixture;
import dev.weir.log.segment.SegmentReader.Request;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Objects;

/// Tests that the cache of recently appended batches returns exactly the requested appends or
/// nothing, and that it is bounded.
class AppendCacheTest {
    private static final int SIZE = batchAt(0).remaining();

    private final AppendCache cache = new AppendCache();

    /// The last of four appends with two records each.
    private final AppendCache.Entry last = add(add(add(add(null, 0), 1), 2), 3);

    private static ByteBuffer batchAt(int index) {
        return LogFixture.batch("x".repeat(2_000), 2).putLong(0, 2L * index);
    }

    private static ByteBuffer middleBatches() {
        return ByteBuffer.allocate(2 * SIZE).put(batchAt(1)).put(batchAt(2)).flip();
    }

    private AppendCache.Entry add(AppendCache.@Nullable Entry previous, int index) {
        var bytes = AppendCache.copyOf(new ByteBuffer[] {batchAt(index)}, SIZE);
        return cache.add(previous, index * SIZE, bytes, 2L * index + 2);
    }

    @Test
    void readEndsAtItsOffsetLimit() {
        var slice = Objects.requireNonNull(last.tryRead(new Request(2, 2 * SIZE, 6)));

        assertThat(slice.buffer()).isEqualTo(middleBatches());
        assertThat(slice.baseOffset()).isEqualTo(2);
        assertThat(slice.nextOffset()).isEqualTo(6);
    }

    @Test
    void readOfAPartOfAnAppendMisses() {
        assertThat(last.tryRead(new Request(3, 4 * SIZE, 6))).isNull();
        assertThat(last.tryRead(new Request(2, 4 * SIZE, 5))).isNull();
        assertThat(last.tryRead(new Request(2, 4 * SIZE, 2))).isNull();
        assertThat(last.tryRead(new Request(2, 2 * SIZE - 1, 6))).isNull();
    }

    @Test
    void copyLeavesOutLaterAppends() {
        var target = ByteBuffer.allocate(4 * SIZE).position(7);

        assertThat(last.tryCopy(SIZE, 3 * SIZE, target)).isTrue();

        assertThat(target.flip().position(7)).isEqualTo(middleBatches());
    }

    /// The background task that should shrink a batch cache does not run (redpanda-data/redpanda
    /// 6597).
    @Test
    void appendsToOtherSegmentsEvictTheOldestEntry() {
        var target = ByteBuffer.allocate(4 * SIZE);
        for (int bytes = 0; last.tryCopy(0, 4 * SIZE, target.clear()); bytes += SIZE) {
            assertThat(bytes).isLessThan(AppendCache.CAPACITY_BYTES);
            var _ = add(null, 0);
        }

        assertThat(target.position()).isZero();
        assertThat(last.tryRead(new Request(0, 4 * SIZE, 8))).isNull();
        assertThat(last.tryRead(new Request(2, 4 * SIZE, 8))).isNotNull();
    }
}
