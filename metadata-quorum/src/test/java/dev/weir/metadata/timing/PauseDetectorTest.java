// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Tests that [PauseDetector] extends timeouts when an event loop repeatedly runs its tasks late.
/// The detector's background thread, which detects pauses of the whole JVM, is not started, so it
/// cannot affect the result.
class PauseDetectorTest {
    private static final long TASK_NS = TimeUnit.MILLISECONDS.toNanos(900);

    @Test
    void eventLoopThatIsRepeatedlyLateExtendsTimeouts() {
        var detector = new PauseDetector();
        var loop = Executors.newSingleThreadScheduledExecutor();
        try {
            detector.watch(loop);
            assertThat(detector.timeoutExtensionMs()).isZero();

            var _ =
                    loop.scheduleWithFixedDelay(
                            () -> LockSupport.parkNanos(TASK_NS), 0, 1, TimeUnit.MILLISECONDS);

            await("the timeouts are extended").until(() -> detector.timeoutExtensionMs() > 0);
        } finally {
            var _ = loop.shutdownNow();
        }
    }
}
