// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.TestCallers;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

/// Tests that the result of a read or a search is returned only within the memory limit.
class MemoryLimitedCallTest {

    private static final long RESULT_BYTES = 4_000_000;

    private final FetchMemoryLimiter limiter = new FetchMemoryLimiter(6_000_000);

    @Test
    void resultThatDoesNotFitIsReadAgainWhenMemoryIsFree() {
        var unread = limiter.lease(TestCallers.ANONYMOUS.owner());
        assertThat(start(unread, CompletableFuture.completedFuture(1))).isCompleted();

        var second =
                start(
                        limiter.lease(TestCallers.ANONYMOUS.owner()),
                        CompletableFuture.completedFuture(2));
        assertThat(second).isNotDone();
        unread.close();

        assertThat(second).isCompletedWithValue(2);
        assertThat(limiter.usedBytes()).isEqualTo(RESULT_BYTES);
    }

    @Test
    void cancellationReachesTheAttempt() {
        var attempt = new CompletableFuture<Integer>();

        start(limiter.lease(TestCallers.ANONYMOUS.owner()), attempt).cancel(false);

        assertThat(attempt).isCancelled();
    }

    private static CompletableFuture<Integer> start(
            FetchMemoryLimiter.Lease memory, CompletableFuture<Integer> attempt) {
        return new MemoryLimitedCall<Integer>(memory, _ -> attempt, _ -> RESULT_BYTES).start();
    }
}
