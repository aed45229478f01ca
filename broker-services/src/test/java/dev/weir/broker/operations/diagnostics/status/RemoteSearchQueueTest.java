// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

class RemoteSearchQueueTest {

    @Test
    void hungStoreGetsFewRequestsAndMakesTheTimestampsUnknown() {
        var queue = new RemoteSearchQueue();
        var started = new AtomicInteger();
        Supplier<CompletableFuture<Long>> search =
                () -> {
                    started.incrementAndGet();
                    return new CompletableFuture<>();
                };
        var results = Stream.generate(() -> queue.submit(search)).limit(100).toList();
        assertThat(results).map(CompletableFuture::join).containsOnly(0L);
        assertThat(started).hasValue(RemoteSearchQueue.MAX_RUNNING);
    }

    @Test
    void failedSearchesMakeRoomForOthers() {
        var queue = new RemoteSearchQueue();
        for (int i = 0; i < RemoteSearchQueue.MAX_RUNNING; i++) {
            assertThat(
                            queue.submit(
                                    () ->
                                            CompletableFuture.failedFuture(
                                                    new IllegalStateException())))
                    .isCompletedWithValue(0L);
        }
        assertThat(queue.submit(() -> CompletableFuture.completedFuture(7L)))
                .isCompletedWithValue(7L);
    }
}
