// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadBufferPoolTest {
    @Test
    void oneSmallBatchFromEachOfManyPartitionsLeavesCapacity() {
        var pool = new ReadBufferPool();

        for (int partition = 0; partition < 1_000; partition++) {
            assertThat(pool.acquire(200).remaining()).isGreaterThanOrEqualTo(200);
        }

        assertThat(pool.hasCapacity()).isTrue();
    }
}
