// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.time.Clock;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Lets an operation with many asynchronous steps be written as sequential code on a virtual
/// thread. Every wait has a deadline, because a stopping node may never complete a future.
/// Deadlines are in monotonic milliseconds. Stateless.
final class BlockingSteps {

    private static final ThreadFactory THREADS = Thread.ofVirtual().name("weir-share").factory();

    private BlockingSteps() {}

    /// Runs `task` on a new virtual thread.
    static void start(Runnable task) {
        THREADS.newThread(task).start();
    }

    static long nowMs() {
        return Clock.SYSTEM.monotonicMs();
    }

    /// Waits until one of the futures is done in any way, or until the deadline.
    static void awaitAny(long deadlineMs, CompletableFuture<?>... futures) {
        try {
            CompletableFuture.anyOf(futures).get(deadlineMs - nowMs(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | CancellationException | TimeoutException _) {
            // The caller inspects the futures.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new ApiException(StreamErrors.stopping());
        }
    }

    static void sleep(long durationMs) {
        awaitAny(nowMs() + durationMs);
    }

    /// Waits for a future until the deadline, and then acts like [#resultNow].
    static <T> T result(CompletableFuture<T> future, long deadlineMs) {
        awaitAny(deadlineMs, future);
        return resultNow(future);
    }

    /// Returns the value of a future, or cancels the future if it is incomplete.
    ///
    /// @throws ApiException its failure, or `NODE_OVERLOADED` if it was incomplete
    static <T> T resultNow(CompletableFuture<T> future) {
        if (future.cancel(false)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED, "a node did not respond in time; retry"));
        }
        if (future.isCompletedExceptionally()) {
            throw new ApiException(
                    Failures.toError("a request of a share group", future.exceptionNow()));
        }
        return future.resultNow();
    }
}
