// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Tests that a [PeriodicTask] keeps running after failures.
class PeriodicTaskTest {

    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final CountDownLatch rounds = new CountDownLatch(3);
    private final List<Throwable> failures = new ArrayList<>();

    @AfterEach
    void stop() {
        executor.shutdownNow();
    }

    @Test
    void continuesAfterException() throws Exception {
        var _ = PeriodicTask.start(executor, 1, "a test", () -> fail(new IllegalStateException()));

        assertThat(rounds.await(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void continuesAfterError() throws Exception {
        var _ = PeriodicTask.start(executor, 1, "a test", () -> fail(new AssertionError()));

        assertThat(rounds.await(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void reportsFailureAndContinuesIfCallbackThrows() throws Exception {
        var failure = new IllegalStateException();
        var _ =
                PeriodicTask.start(
                        executor,
                        1,
                        "a test",
                        () -> fail(failure),
                        reported -> {
                            failures.add(reported);
                            throw new IllegalArgumentException();
                        });

        assertThat(rounds.await(60, TimeUnit.SECONDS)).isTrue();
        executor.shutdown();
        assertThat(executor.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
        assertThat(failures).hasSizeGreaterThanOrEqualTo(2).containsOnly(failure);
    }

    private void fail(RuntimeException failure) {
        rounds.countDown();
        throw failure;
    }

    private void fail(Error failure) {
        rounds.countDown();
        throw failure;
    }
}
