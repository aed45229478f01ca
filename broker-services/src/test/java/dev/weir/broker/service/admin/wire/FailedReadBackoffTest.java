// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests for how long repairs skip a node after a failed read.
class FailedReadBackoffTest {

    private long nowMs;
    private final FailedReadBackoff backoff =
            new FailedReadBackoff(Clock.of(() -> TimeUnit.MILLISECONDS.toNanos(nowMs), () -> 0));

    @Test
    void skipsOnlyTheFailedNodeForFiveTimesTheWait() {
        var hung = new CompletableFuture<String>();
        var result = backoff.attempt(1, () -> hung);
        nowMs += 10_000;
        hung.completeExceptionally(new PeerUnavailableException(1, "DEADLINE_EXCEEDED", true));
        assertThat(result).isCompletedExceptionally();

        nowMs += 49_999;
        assertThat(read(1)).isCompletedExceptionally();
        assertThat(read(2)).isCompletedWithValue("batches");

        nowMs++;
        assertThat(read(1)).isCompletedWithValue("batches");
    }

    @Test
    void slowReadThatSucceedsCausesNoBackoff() {
        var slow = new CompletableFuture<String>();
        var _ = backoff.attempt(1, () -> slow);
        nowMs += 9_000;
        slow.complete("batches");

        assertThat(read(1)).isCompletedWithValue("batches");
    }

    @Test
    void rejectedReadOfOnePartitionCausesNoBackoff() {
        var rejected = new CompletableFuture<String>();
        var _ = backoff.attempt(1, () -> rejected);
        nowMs += 2;
        rejected.completeExceptionally(
                new ApiException(ApiError.of(ErrorReason.SALVAGE_FAILED, "the log is not open")));

        assertThat(read(1)).isCompletedWithValue("batches");
    }

    private CompletableFuture<String> read(int nodeId) {
        return backoff.attempt(nodeId, () -> CompletableFuture.completedFuture("batches"));
    }
}
