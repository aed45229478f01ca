// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

class ClientSideCopyTest {
    @Test
    void holdsAtMostTwoObjectsInHeap() throws InterruptedException {
        var source = new InMemoryObjectStore();
        var target = new InMemoryObjectStore();
        var released = new CompletableFuture<Boolean>();
        source.put("a", new byte[1]);
        target.beforeRequest((_, _) -> released.join());
        var threads =
                IntStream.range(0, 5)
                        .mapToObj(
                                i ->
                                        Thread.ofPlatform()
                                                .start(() -> target.copy(source, "a", "b" + i)))
                        .toList();
        try {
            await("all copies to block")
                    .until(
                            () ->
                                    threads.stream()
                                            .allMatch(
                                                    each ->
                                                            each.getState()
                                                                    == Thread.State.WAITING));
            assertThat(source.requestCount(StoreOperation.GET)).isLessThanOrEqualTo(2);
        } finally {
            released.complete(true);
        }
        for (var thread : threads) {
            thread.join();
        }
        assertThat(target.objects()).hasSize(5);
    }
}
