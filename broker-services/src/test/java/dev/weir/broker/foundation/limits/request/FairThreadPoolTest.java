// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Tests how [FairThreadPool] orders the tasks of different users.
class FairThreadPoolTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void reservedThreadStaysFreeForUserWithoutRunningTask(int heavyUsers) {
        var pool = new FairThreadPool("test", 2, heavyUsers);
        var light = pool.forOwner(ResourceOwner.user("light"));
        var release = new CompletableFuture<Void>();
        var backlog =
                IntStream.range(0, 5 * heavyUsers)
                        .mapToObj(i -> pool.forOwner(ResourceOwner.user("heavy" + i / 5)))
                        .map(heavy -> CompletableFuture.runAsync(release::join, heavy))
                        .toList();
        var timeout = Duration.ofMinutes(1);

        try {
            for (int i = 0; i < 10; i++) {
                assertThat(CompletableFuture.runAsync(() -> {}, light)).succeedsWithin(timeout);
            }
        } finally {
            release.complete(null);
        }

        backlog.forEach(task -> assertThat(task).succeedsWithin(timeout));
    }

    @Test
    void rejectsOnlyTheUserWithTooManyWaitingTasks() {
        var pool = new FairThreadPool("test", 1, 0);
        var heavy = pool.forOwner(new ResourceOwner(ResourceOwner.Kind.USER, "heavy", ""), 1);
        var light = pool.forOwner(new ResourceOwner(ResourceOwner.Kind.USER, "light", ""), 1);
        var started = new CompletableFuture<Void>();
        var release = new CompletableFuture<Void>();
        heavy.execute(
                () -> {
                    started.complete(null);
                    release.join();
                });
        started.join();
        heavy.execute(() -> {});

        assertThatThrownBy(() -> heavy.execute(() -> {}))
                .isInstanceOf(RejectedExecutionException.class);
        var accepted = CompletableFuture.supplyAsync(() -> true, light);
        release.complete(null);
        assertThat(accepted.join()).isTrue();
    }

    @Test
    void userDoesNotWaitForTheBacklogOfAnother() {
        var pool = new FairThreadPool("test", 1, 0);
        var heavy = pool.forOwner(new ResourceOwner(ResourceOwner.Kind.USER, "heavy", ""));
        var light = pool.forOwner(new ResourceOwner(ResourceOwner.Kind.USER, "light", ""));
        var submitted = new CompletableFuture<Void>();
        var finished = new AtomicInteger();
        for (int i = 0; i < 10; i++) {
            heavy.execute(
                    () -> {
                        submitted.join();
                        long startNs = System.nanoTime();
                        while (System.nanoTime() - startNs < RequestScheduler.SLICE_NS) {
                            Thread.onSpinWait();
                        }
                        finished.incrementAndGet();
                    });
        }

        var finishedBefore = CompletableFuture.supplyAsync(finished::get, light);
        submitted.complete(null);

        assertThat(finishedBefore.join()).isLessThan(4);
    }

    @Test
    void waitingOwnerRunsItsOwnTaskOnlyWhileThePoolIsIdle() {
        var executor = new FairThreadPool("test", 1, 0).forWaitingOwner(ResourceOwner.user("a"));
        var first = new CompletableFuture<Thread>();
        var second = new CompletableFuture<Thread>();

        executor.execute(
                () -> {
                    first.complete(Thread.currentThread());
                    executor.execute(() -> second.complete(Thread.currentThread()));
                    assertThat(second).isNotDone();
                });

        assertThat(first).isCompletedWithValue(Thread.currentThread());
        assertThat(second.join()).isNotSameAs(Thread.currentThread());
    }
}
