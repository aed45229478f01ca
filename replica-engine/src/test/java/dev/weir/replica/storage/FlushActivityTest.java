// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.status.FlushActivity;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

class FlushActivityTest {
    private long nowMs;
    private final FlushLatencyTracker tracker =
            new FlushLatencyTracker(Clock.of(() -> nowMs * 1_000_000, () -> 0));

    @Test
    void coversOnlyTheFlushesOfTheWindow() {
        for (int i = 0; i < 1_000; i++) {
            tracker.run(() -> nowMs += 50);
        }
        assertThat(tracker.activity()).isEqualTo(new FlushActivity(0, 200, 50, 10_000));

        nowMs += FlushActivity.WINDOW_MS;

        assertThat(tracker.activity()).isEqualTo(FlushActivity.NONE);
    }

    @Test
    void countsOverlappingFlushesOnceAndFastFlushesNever() {
        tracker.run(() -> tracker.run(() -> nowMs += 50));
        tracker.run(() -> nowMs += FlushActivity.SLOW_MS - 1);

        assertThat(tracker.activity()).isEqualTo(new FlushActivity(0, 2, 50, 50));
    }

    @Test
    void countsTheWholeOfAFlushThatOutlastsAShorterOne() {
        tracker.run(
                () -> {
                    nowMs += 900;
                    tracker.run(() -> nowMs += 50);
                    nowMs += 50;
                });

        assertThat(tracker.activity()).isEqualTo(new FlushActivity(0, 2, 525, 1_000));
    }
}
