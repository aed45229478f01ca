// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/// Tests that [OwnerTaskLimiter] keeps the backlog of one owner from the others.
@Timeout(60)
class OwnerTaskLimiterTest {
    private static final ResourceOwner BULK = ResourceOwner.user("bulk");
    private static final ResourceOwner ALICE = ResourceOwner.user("alice");

    private final CompletableFuture<String> first = new CompletableFuture<>();

    @Test
    void ownerAtItsLimitWaitsForItsOwnTasksAndDelaysNoOtherOwner() throws Exception {
        var limiter = new OwnerTaskLimiter(2);
        var _ = limiter.submit(BULK, () -> first);
        var _ = limiter.submit(BULK, CompletableFuture<String>::new);
        // Enough to overflow the stack if each failure started the next task directly.
        for (int i = 0; i < 10_000; i++) {
            var _ = limiter.submit(BULK, () -> first);
        }
        var last = limiter.submit(BULK, () -> completedFuture("done"));

        assertThat(last).isNotDone();
        assertThat(limiter.submit(ALICE, () -> completedFuture("done"))).isCompleted();

        first.completeExceptionally(new IllegalStateException("failed"));
        assertThat(last.get()).isEqualTo("done");
    }

    @Test
    void clientIdsShareTheLimitOfTheirAddress() {
        var limiter = new OwnerTaskLimiter(1);
        var _ = limiter.submit(ResourceOwner.address("10.0.0.1", "a"), () -> first);

        assertThat(limiter.submit(ResourceOwner.address("10.0.0.1", "b"), () -> completedFuture(1)))
                .isNotDone();
    }

    @Test
    void ownerWithTheFewestTasksGoesNextAtTheTotalLimit() throws Exception {
        var limiter = new OwnerTaskLimiter(3, 2);
        var started = new CompletableFuture<ResourceOwner>();
        var _ = limiter.submit(BULK, () -> first);
        var _ = limiter.submit(BULK, CompletableFuture<String>::new);
        var results =
                Stream.of(BULK, ALICE)
                        .map(
                                owner ->
                                        limiter.submit(
                                                owner,
                                                () -> completedFuture(started.complete(owner))))
                        .toList();
        assertThat(started).isNotDone();

        first.complete("");

        assertThat(started.get()).isEqualTo(ALICE);
        assertThat(results.getFirst().get()).isFalse();
    }

    @Test
    void cancellingDiscardsAWaitingTaskButAStartedOneCountsUntilItEnds() throws Exception {
        var limiter = new OwnerTaskLimiter(1);
        limiter.submit(BULK, () -> first).cancel(false);
        var started = new CompletableFuture<String>();
        limiter.submit(BULK, () -> completedFuture(started.complete("cancelled"))).cancel(false);
        var _ = limiter.submit(BULK, () -> completedFuture(started.complete("last")));
        assertThat(started).isNotDone();

        first.complete("");

        assertThat(started.get()).isEqualTo("last");
    }

    /// A request that times out starts no waiting one, and one that fails frees its place twice:
    /// <https://github.com/apache/pulsar/pull/26143>
    @Test
    void taskThatTimesOutPassesItsPlaceOnExactlyOnce() throws Exception {
        var limiter = new OwnerTaskLimiter(1);
        var started = new CompletableFuture<String>();
        var second = new CompletableFuture<String>();
        CompletableFuture<String> timedOut = limiter.submit(BULK, () -> first);
        var _ =
                limiter.submit(
                        BULK,
                        () -> {
                            started.complete("second");
                            return second;
                        });

        // The caller gives up first, and then the task fails.
        timedOut.completeExceptionally(new TimeoutException());
        first.completeExceptionally(new TimeoutException());

        assertThat(started.get()).isEqualTo("second");
        CompletableFuture<String> third = limiter.submit(BULK, () -> completedFuture("done"));
        assertThat(third).isNotDone();
        second.complete("");
        assertThat(third.get()).isEqualTo("done");
    }

    @Test
    void taskThatThrowsFailsItsResultAndFreesItsPlace() {
        var limiter = new OwnerTaskLimiter(1);
        var failure = new IllegalStateException("failed");

        CompletableFuture<String> failed =
                limiter.submit(
                        BULK,
                        () -> {
                            throw failure;
                        });

        assertThat(failed.exceptionNow()).isSameAs(failure);
        assertThat(limiter.submit(BULK, () -> completedFuture("done"))).isCompleted();
    }
}
