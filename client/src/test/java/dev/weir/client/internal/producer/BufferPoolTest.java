// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests when [BufferPool] wakes a thread that is waiting for memory.
class BufferPoolTest {

    private static final int ARRAY_BYTES = 100;
    private static final int ARRAYS = 16;

    private final BufferPool pool = new BufferPool(ARRAYS * ARRAY_BYTES);
    private final List<byte[]> allocated = new ArrayList<>();

    private CompletableFuture<byte[]> waitForOne() {
        while (allocated.size() < ARRAYS) {
            allocated.add(pool.tryAllocate(ARRAY_BYTES));
        }
        long deadlineNs = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
        var waiting = CompletableFuture.supplyAsync(() -> pool.allocate(ARRAY_BYTES, deadlineNs));
        await("a waiter").until(() -> pool.hasWaiters() || waiting.isDone());
        return waiting;
    }

    @Test
    void wakesWaiterOnceAnEighthIsFree() {
        var waiting = waitForOne();

        pool.deallocate(allocated.get(0));
        pool.deallocate(allocated.get(1));

        assertThat(waiting.orTimeout(60, TimeUnit.SECONDS).join()).hasSize(ARRAY_BYTES);
    }

    @Test
    void wakeWaitersHandsOutSmallRelease() {
        var waiting = waitForOne();
        pool.deallocate(allocated.get(0));

        pool.wakeWaiters();

        assertThat(waiting.orTimeout(60, TimeUnit.SECONDS).join()).hasSize(ARRAY_BYTES);
        assertThat(pool.hasWaiters()).isFalse();
    }
}
