// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class CompactionSchedulerTest {

    private final CompactionScheduler scheduler = new CompactionScheduler(Runnable::run);
    private final List<Integer> served = new ArrayList<>();
    private int urgent;

    @Test
    void servesTheLargestBacklogFirstWithoutStarvingSmallOnes() {
        assertThat(scheduler.tryAcquire(0, () -> false, () -> {})).isTrue();
        List.of(1, 900, 500).forEach(this::enqueue);
        scheduler.release();

        // Each log is due again as soon as its pass has ended.
        for (int i = 0; i < 6; i++) {
            int finished = served.getLast();
            scheduler.release();
            enqueue(finished);
        }

        assertThat(served).containsExactly(900, 500, 1, 900, 500, 900, 1);
    }

    @Test
    void logThatBecomesUrgentWhileItWaitsIsNext() {
        assertThat(scheduler.tryAcquire(0, () -> false, () -> {})).isTrue();
        List.of(900, 500).forEach(this::enqueue);
        scheduler.release();
        enqueue(1);
        assertThat(scheduler.isCongested()).isFalse();

        urgent = 1;

        assertThat(scheduler.isCongested()).isTrue();
        scheduler.release();
        scheduler.release();
        assertThat(served).containsExactly(900, 1, 500);
    }

    private void enqueue(int backlogBytes) {
        assertThat(
                        scheduler.tryAcquire(
                                backlogBytes,
                                () -> backlogBytes == urgent,
                                () -> served.add(backlogBytes)))
                .isFalse();
    }
}
