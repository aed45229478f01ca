// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.KeyWindowBudget;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;

/// Tests the ring buffer of recent key hashes, and how a node's partitions share its memory.
class KeyWindowTest {

    @Test
    void agreesWithTheLogWhileItIsResizedAndTruncated() {
        var random = new Random(1);
        var window = new KeyWindow((_, wanted) -> Math.min(wanted, 128 << random.nextInt(4)), 0);
        var log = new ArrayList<Integer>();
        for (int step = 0; step < 2_000; step++) {
            switch (random.nextInt(6)) {
                case 0 -> log.add(KeyHashes.NO_KEY);
                case 1 -> {
                    log.subList(Math.max(0, log.size() - random.nextInt(200)), log.size()).clear();
                    window.truncateTo(log.size());
                }
                default -> {
                    var keys = random.ints(random.nextInt(1, 200), 1, 100).toArray();
                    window.add(log.size(), new KeyHashes(keys));
                    Arrays.stream(keys).forEach(log::add);
                }
            }
            int key = random.nextInt(1, 100);
            long from = random.nextLong(window.startOffset(), log.size() + 1L);
            long last = log.lastIndexOf(key);

            assertThat(window.lastOffsetOf(new KeyHashes(key), from).orElse(-1))
                    .isEqualTo(last >= from ? last : -1);
        }
    }

    @Test
    void keepsAtMost65536Offsets() {
        assertThat(sizeAfterBatch(new KeyWindow(KeyWindowBudget.UNLIMITED, 0), 0))
                .isEqualTo(65_536);
    }

    @Test
    void partitionsOfOneOwnerShareEqually() {
        var budget = new KeyHashMemory(5_200).windowBudget(ResourceOwner.user("alice"));
        var first = new KeyWindow(budget, 0);
        assertThat(sizeAfterBatch(first, 0)).isEqualTo(1_024);

        var second = new KeyWindow(budget, 0);
        assertThat(sizeAfterBatch(second, 0)).isEqualTo(KeyWindowBudget.MIN_SIZE);
        assertThat(sizeAfterBatch(first, 1)).isEqualTo(512);
        assertThat(sizeAfterBatch(second, 1)).isEqualTo(512);

        first.release();
        assertThat(sizeAfterBatch(second, 2)).isEqualTo(1_024);
    }

    @Test
    void idlePartitionsOfOneOwnerLeaveAFullWindowToAnother() {
        var memory = new KeyHashMemory(4 << 20);
        var tenant = memory.windowBudget(ResourceOwner.user("tenant"));
        for (int partition = 0; partition < 10_000; partition++) {
            var _ = tenant.resize(0, KeyWindowBudget.MAX_SIZE);
        }

        var window = new KeyWindow(memory.windowBudget(ResourceOwner.user("alice")), 0);

        assertThat(sizeAfterBatch(window, 0)).isEqualTo(KeyWindowBudget.MAX_SIZE);
    }

    /// Adds a batch that is larger than any window, and returns the number of known offsets.
    private static long sizeAfterBatch(KeyWindow window, long batchIndex) {
        int count = 70_000;
        window.add(batchIndex * count, new KeyHashes(new int[count]));
        return (batchIndex + 1) * count - window.startOffset();
    }
}
