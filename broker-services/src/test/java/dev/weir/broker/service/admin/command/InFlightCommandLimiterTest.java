// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.command;

import static dev.weir.broker.service.admin.command.InFlightCommandLimiter.MAX_PER_OWNER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

class InFlightCommandLimiterTest {

    private final InFlightCommandLimiter limiter = new InFlightCommandLimiter();

    @Test
    void ownerAtItsLimitWaitsForItsOwnCommandsAndDelaysNoOtherOwner() {
        var done = CompletableFuture.completedFuture("done");
        var first = new CompletableFuture<String>();
        var _ = submit("bulk", first);
        for (int i = 1; i < MAX_PER_OWNER; i++) {
            var _ = submit("bulk", new CompletableFuture<>());
        }
        // Enough to overflow the stack if each failure started the next command directly.
        for (int i = 0; i < 10_000; i++) {
            var _ = submit("bulk", first);
        }
        var last = submit("bulk", done);

        assertThat(last).isNotDone();
        assertThat(submit("other", done)).isCompleted();

        first.completeExceptionally(new IllegalStateException("failed"));
        assertThat(last).succeedsWithin(Duration.ofMinutes(1));
    }

    private CompletableFuture<String> submit(String user, CompletableFuture<String> outcome) {
        return limiter.submit(ResourceOwner.user(user), () -> outcome).toCompletableFuture();
    }
}
