// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// Tests how [JustAppendedBatches] shares or coalesces buffers and accounts for the bytes that it
/// holds.
final class JustAppendedBatchesTest {

    private final AtomicLong heldBytes = new AtomicLong();

    private @Nullable JustAppendedBatches create(long base, long end, List<ByteBuffer> batches) {
        return JustAppendedBatches.of(base, end, batches, heldBytes::addAndGet);
    }

    @Test
    void countsHeldBytesUntilLastRelease() {
        var appended = create(7, 8, List.of(ByteBuffer.allocate(100)));
        assertThat(heldBytes).hasValue(0);

        var first = appended.retain();
        var second = appended.retain();
        assertThat(heldBytes).hasValue(100);
        first.release();
        assertThat(heldBytes).hasValue(100);
        second.release();
        assertThat(heldBytes).hasValue(0);
    }

    @Test
    void sharesSingleBatchWithoutCopy() {
        var batch = ByteBuffer.wrap(new byte[] {9, 1, 2, 3}).position(1);

        var appended = create(7, 8, List.of(batch));

        assertThat(appended.buffer()).isEqualTo(batch).isNotSameAs(batch);
        assertThat(appended.buffer().array()).isSameAs(batch.array());
        assertThat(appended.sizeBytes()).isEqualTo(3);
    }

    @Test
    void coalescesSmallBatchesInOrder() {
        var first = ByteBuffer.wrap(new byte[] {1, 2});
        var second = ByteBuffer.wrap(new byte[] {3});

        var appended = create(7, 9, List.of(first, second));

        assertThat(appended.buffer()).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2, 3}));
        assertThat(first.remaining() + second.remaining()).isEqualTo(3);
    }

    @Test
    void returnsNullAboveCoalescingLimit() {
        var half = ByteBuffer.allocate(JustAppendedBatches.MAX_COALESCED_BYTES / 2);

        assertThat(create(0, 2, Collections.nCopies(2, half))).isNotNull();
        assertThat(create(0, 3, Collections.nCopies(3, half))).isNull();
    }
}
