// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.overload;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;

/// Tests how [StallMonitor] measures stalled executors and flushes, using a manual clock and task
/// queues.
class StallMonitorTest {

    private final ArrayDeque<Runnable> pool = new ArrayDeque<>();
    private final ArrayDeque<Runnable> loop = new ArrayDeque<>();
    private final AtomicLong nowMs = new AtomicLong(1_000);
    private final Clock clock = Clock.of(() -> nowMs.get() * 1_000_000, () -> 0);
    private final AtomicLong flushMs = new AtomicLong();
    private final AtomicLong cpuTime = new AtomicLong();
    private final StallMonitor monitor =
            new StallMonitor(
                    List.of(Runnable::run, loop::add),
                    List.of(Runnable::run, pool::add),
                    flushMs::get,
                    clock,
                    _ -> cpuTime.get());

    @Test
    void ageIsZeroWhilePoolKeepsUp() {
        for (int beat = 0; beat < 5; beat++) {
            assertThat(monitor.oldestWorkMs()).isZero();
            pool.remove().run();
            loop.remove().run();
            nowMs.addAndGet(300);
        }
    }

    @Test
    void ageGrowsWhileProbeIsQueued() {
        monitor.oldestWorkMs();
        nowMs.addAndGet(700);
        assertThat(monitor.oldestWorkMs()).isEqualTo(700);
        nowMs.addAndGet(700);
        assertThat(monitor.oldestWorkMs()).isEqualTo(1_400);
        // Only one probe is queued at a time, however long it waits.
        assertThat(pool).hasSize(1);

        pool.remove().run();
        loop.remove().run();
        assertThat(monitor.oldestWorkMs()).isZero();
    }

    @Test
    void reportsEventLoopStallSeparately() {
        monitor.oldestWorkMs();
        nowMs.addAndGet(700);
        assertThat(monitor.eventLoopStallMs()).isEqualTo(700);

        loop.remove().run();
        assertThat(monitor.eventLoopStallMs()).isZero();
        assertThat(monitor.oldestWorkMs()).isEqualTo(700);
    }

    @Test
    void busyThreadIsNotStalledUntilItStopsRunning() {
        submitSecondProbes();

        runThreadsFor(4_000);
        assertThat(monitor.oldestWorkMs()).isEqualTo(4_000);
        assertThat(monitor.eventLoopAgeMs()).isEqualTo(4_000);
        assertThat(monitor.workerQueueAgeMs()).isEqualTo(4_000);
        assertThat(monitor.stallMs()).isEqualTo(400);

        nowMs.addAndGet(2_000);
        cpuTime.addAndGet(StallMonitor.MIN_PROGRESS_NS / 10);
        assertThat(monitor.stallMs()).isEqualTo(2_000);
        assertThat(monitor.eventLoopStallMs()).isEqualTo(2_000);
    }

    @Test
    void threadInEndlessLoopIsStalledEventually() {
        submitSecondProbes();

        runThreadsFor(50_000);
        assertThat(monitor.areEventLoopsStalled()).isFalse();

        runThreadsFor(500);
        assertThat(monitor.areEventLoopsStalled()).isTrue();
    }

    /// The monitor learns from the first probes which threads to watch.
    private void submitSecondProbes() {
        monitor.stallMs();
        pool.remove().run();
        loop.remove().run();
        nowMs.addAndGet(300);
        monitor.stallMs();
    }

    private void runThreadsFor(long durationMs) {
        for (long ms = 0; ms < durationMs; ms += 500) {
            nowMs.addAndGet(500);
            cpuTime.addAndGet(StallMonitor.MIN_PROGRESS_NS);
            monitor.stallMs();
        }
    }

    @Test
    void poolIsProbedOnlyWhileItHasWork() {
        var release = new CompletableFuture<Boolean>();
        try (var threads = (ThreadPoolExecutor) Executors.newFixedThreadPool(1)) {
            var workers = new StallMonitor(List.of(), List.of(threads), flushMs::get, clock);
            for (int beat = 0; beat < 3; beat++) {
                workers.oldestWorkMs();
                await("the pool is idle")
                        .until(
                                () ->
                                        threads.getCompletedTaskCount() > 0
                                                && threads.getActiveCount() == 0);
                nowMs.addAndGet(700);
            }
            assertThat(threads.getTaskCount()).isEqualTo(1);

            threads.execute(release::join);
            await("the pool is blocked").until(() -> release.getNumberOfDependents() > 0);
            workers.oldestWorkMs();
            nowMs.addAndGet(700);
            long ageMs = workers.oldestWorkMs();
            release.complete(true);
            assertThat(ageMs).isEqualTo(700);
        }
    }

    @Test
    void ageIncludesOldestFlush() {
        flushMs.set(2_500);
        assertThat(monitor.stallMs()).isEqualTo(2_500);

        assertThat(monitor.oldestWorkMs()).isEqualTo(2_500);
    }

    @Test
    void ignoresPoolThatIsShuttingDown() {
        var closing =
                new StallMonitor(
                        List.of(),
                        List.of(
                                _ -> {
                                    throw new RejectedExecutionException();
                                }),
                        flushMs::get,
                        clock);
        closing.oldestWorkMs();
        nowMs.addAndGet(5_000);

        assertThat(closing.oldestWorkMs()).isZero();
    }
}
