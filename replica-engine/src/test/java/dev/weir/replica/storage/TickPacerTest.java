// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests when [TickPacer] allows the next round of periodic timer events for partitions.
class TickPacerTest {

    private final TickPacer pacer = new TickPacer();

    @ParameterizedTest
    @CsvSource({"3000, 1, 10", "3000, 40, 400", "3000, 300, 500", "50, 40, 50"})
    void intervalGrowsWithTheDurationOfARound(int partitions, long durationMs, long intervalMs) {
        pacer.onQueued();
        pacer.onStarted(0);
        pacer.onFinished(partitions, 0, durationMs);

        assertThat(pacer.isDue(intervalMs - 1)).isFalse();
        assertThat(pacer.isDue(intervalMs)).isTrue();
    }

    @Test
    void blockedRoundDoesNotStopTheTicks() {
        pacer.onQueued();
        pacer.onStarted(0);

        assertThat(pacer.isDue(499)).isFalse();
        assertThat(pacer.isDue(500)).isTrue();
    }

    @Test
    void onlyOneRoundWaitsForAWorker() {
        pacer.onQueued();
        pacer.onStarted(0);
        pacer.onQueued();
        pacer.onFinished(3_000, 0, 1_500);

        assertThat(pacer.isDue(60_000)).isFalse();
    }
}
