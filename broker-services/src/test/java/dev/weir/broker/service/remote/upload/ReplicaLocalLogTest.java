// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

class ReplicaLocalLogTest {

    private final MemoryBudget memory = new MemoryBudget(1 << 20);

    @Test
    void uploadWaitsForTheMemoryOfAnother() {
        try (var first = newLog();
                var second = newLog()) {
            first.reserve(memory.limitBytes());
            var reserved =
                    CompletableFuture.runAsync(
                            () -> second.reserve(memory.limitBytes()), Thread::startVirtualThread);
            await("the second reservation").until(() -> memory.hasWaiters() || reserved.isDone());
            assertThat(reserved).isNotDone();

            first.release();
            reserved.join();
            assertThat(memory.usedBytes()).isEqualTo(memory.limitBytes());
            second.release();
            assertThat(memory.usedBytes()).isZero();
        }
    }

    @Test
    void allocatesOffHeapFromAReservationThatExceedsTheBudget() {
        try (var log = newLog()) {
            log.reserve(4 << 20);
            assertThat(log.allocate(2 << 20).isDirect()).isTrue();
            assertThat(memory.usedBytes()).isEqualTo(4 << 20);
            log.release();
            assertThat(memory.usedBytes()).isZero();
        }
    }

    private ReplicaLocalLog newLog() {
        return new ReplicaLocalLog(
                null,
                null,
                memory,
                new MemoryBudget(4 << 20),
                new CopyRateLimiter(Clock.SYSTEM),
                () -> false);
    }
}
