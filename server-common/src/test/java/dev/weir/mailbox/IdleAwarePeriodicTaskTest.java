// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests that an [IdleAwarePeriodicTask] runs only after a wake-up and while there is work.
class IdleAwarePeriodicTaskTest {

    private static final long PERIOD_MS = 1;

    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1);

    /// The remaining units of work. Each run completes one.
    private final AtomicInteger work = new AtomicInteger();

    private final AtomicInteger rounds = new AtomicInteger();

    @AfterEach
    void stop() {
        executor.shutdownNow();
    }

    private IdleAwarePeriodicTask task() {
        return new IdleAwarePeriodicTask(
                executor,
                PERIOD_MS,
                "a test",
                () -> work.get() > 0,
                () -> {
                    rounds.incrementAndGet();
                    work.updateAndGet(remaining -> Math.max(0, remaining - 1));
                });
    }

    @Test
    void staysIdleUntilWoken() throws Exception {
        work.set(1);

        task();

        assertThat(executor.getQueue()).isEmpty();
        assertThat(finalRunCount()).isZero();
    }

    @Test
    void repeatedWakesScheduleOneRun() {
        var task = new IdleAwarePeriodicTask(executor, 3_600_000, "a test", () -> true, () -> {});

        task.wake();
        task.wake();

        assertThat(executor.getQueue()).hasSize(1);
    }

    @Test
    void runsWhileThereIsWorkThenIdles() throws Exception {
        work.set(3);

        task().wake();
        awaitIdle();

        assertThat(finalRunCount()).isEqualTo(3);
    }

    @Test
    void losesNoWakeUp() throws Exception {
        var task = task();
        for (var i = 1; i <= 500; i++) {
            work.incrementAndGet();
            task.wake();
        }

        awaitIdle();

        assertThat(work).hasValue(0);
    }

    @Test
    void continuesAfterError() throws Exception {
        var failing = new CountDownLatch(3);
        var task =
                new IdleAwarePeriodicTask(
                        executor,
                        PERIOD_MS,
                        "a test",
                        () -> true,
                        () -> {
                            failing.countDown();
                            throw new AssertionError();
                        });

        task.wake();

        assertThat(failing.await(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void stopCancelsScheduledRun() throws Exception {
        var task =
                new IdleAwarePeriodicTask(
                        executor, 3_600_000, "a test", () -> true, rounds::incrementAndGet);
        task.wake();

        task.stop();

        assertThat(finalRunCount()).isZero();
    }

    @Test
    void doesNotRunAfterStop() throws Exception {
        work.set(1);
        var task = task();

        task.stop();
        task.wake();

        assertThat(finalRunCount()).isZero();
    }

    /// Waits until all work is done. No further run follows the one that completes it.
    private void awaitIdle() throws InterruptedException {
        while (work.get() > 0) {
            var passed = new CountDownLatch(1);
            executor.schedule(passed::countDown, PERIOD_MS, TimeUnit.MILLISECONDS);
            assertThat(passed.await(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    private int finalRunCount() throws InterruptedException {
        executor.shutdown();
        assertThat(executor.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        return rounds.get();
    }
}
