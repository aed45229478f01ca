// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/// Tests that [SchemaTaskLimiter] bounds the backlog of one owner, and keeps it from the others.
class SchemaTaskLimiterTest {
    private static final ResourceOwner MALLORY = ResourceOwner.user("mallory");
    private static final long TIMEOUT_MS = 600_000;

    private final SchemaTaskLimiter limiter = new SchemaTaskLimiter(1);

    @Test
    void backlogIsBoundedAndDelaysOnlyItsOwner() {
        var hanging = new CompletableFuture<String>();
        assertThatThrownBy(limiter.submit(MALLORY, 1, () -> hanging)::join)
                .hasCauseInstanceOf(TimeoutException.class);
        var waiting =
                Stream.generate(() -> submit(MALLORY))
                        .limit(SchemaTaskLimiter.MAX_WAITING)
                        .toList();

        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        assertThat(submit(MALLORY)).isCompletedExceptionally();
        assertThat(submit(ResourceOwner.user("alice"))).isCompleted();

        waiting.getFirst().cancel(false);
        var last = submit(MALLORY);
        hanging.complete("");
        assertThat(last.join()).isEqualTo("done");
    }

    private CompletableFuture<String> submit(ResourceOwner owner) {
        return limiter.submit(owner, TIMEOUT_MS, () -> CompletableFuture.completedFuture("done"));
    }
}
