// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Tests how [StallMonitor] measures stalled executors and flushes, using a manual clock and task
/// queues.
class StallMonitorTest {

    private final ArrayDeque<Runnable> pool = new ArrayDeque<>();
    private final ArrayDeque<Runnable> loop = new ArrayDeque<>();
    private final AtomicLong nowMs = new AtomicLong(1_000);
    private final AtomicLong flushMs = new AtomicLong();
    private final StallMonitor monitor =
            new StallMonitor(
                    List.of(Runnable::run, loop::add),
                    pool::add,
                    flushMs::get,
                    () -> TimeUnit.MILLISECONDS.toNanos(nowMs.get()));

    @Test
    void ageIsZeroWhilePoolKeepsUp() {
        for (int beat = 0; beat < 5; beat++) {
            assertThat(monitor.getAsLong()).isZero();
            pool.remove().run();
            loop.remove().run();
            nowMs.addAndGet(300);
        }
    }

    @Test
    void ageGrowsWhileProbeIsQueued() {
        monitor.getAsLong();
        nowMs.addAndGet(700);
        assertThat(monitor.getAsLong()).isEqualTo(700);
        nowMs.addAndGet(700);
        assertThat(monitor.getAsLong()).isEqualTo(1_400);
        // Only one probe is queued at a time, however long it waits.
        assertThat(pool).hasSize(1);

        pool.remove().run();
        loop.remove().run();
        assertThat(monitor.getAsLong()).isZero();
    }

    @Test
    void reportsEventLoopStallSeparately() {
        monitor.getAsLong();
        nowMs.addAndGet(700);
        assertThat(monitor.eventLoopStallMs()).isEqualTo(700);

        loop.remove().run();
        assertThat(monitor.eventLoopStallMs()).isZero();
        assertThat(monitor.getAsLong()).isEqualTo(700);
    }

    @Test
    void ageIncludesOldestFlush() {
        flushMs.set(2_500);

        assertThat(monitor.getAsLong()).isEqualTo(2_500);
    }

    @Test
    void ignoresPoolThatIsShuttingDown() {
        var closing =
                new StallMonitor(
                        List.of(),
                        _ -> {
                            throw new RejectedExecutionException();
                        },
                        flushMs::get,
                        () -> TimeUnit.MILLISECONDS.toNanos(nowMs.get()));
        closing.getAsLong();
        nowMs.addAndGet(5_000);

        assertThat(closing.getAsLong()).isZero();
    }
}
