// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// Repeats an idempotent call while it fails with a retriable error, for up to
/// [ApiLimits#ACK_TIMEOUT_MS]. No timer runs unless an attempt fails.
final class RetryingCall<T> {

    private static final Duration MIN_DELAY = Duration.ofMillis(20);

    private final Clock clock;
    private final Scheduler scheduler;
    private final BooleanSupplier isCancelled;
    private final Predicate<ApiError> mayRetry;
    private final LongFunction<CompletableFuture<T>> attempt;
    private final long deadlineMs;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    private RetryingCall(
            Clock clock,
            Scheduler scheduler,
            BooleanSupplier isCancelled,
            Predicate<ApiError> mayRetry,
            LongFunction<CompletableFuture<T>> attempt) {
        this.clock = clock;
        this.scheduler = scheduler;
        this.mayRetry = mayRetry;
        this.isCancelled = isCancelled;
        this.attempt = attempt;
        this.deadlineMs = clock.monotonicMs() + ApiLimits.ACK_TIMEOUT_MS;
    }

    /// Starts the first attempt.
    ///
    /// @param isCancelled asked before each further attempt, on any thread
    /// @param attempt takes the deadline in monotonic milliseconds
    /// @return fails with the [ApiException] of the last attempt
    static <T> CompletableFuture<T> start(
            Clock clock,
            Scheduler scheduler,
            BooleanSupplier isCancelled,
            LongFunction<CompletableFuture<T>> attempt) {
        return start(clock, scheduler, isCancelled, RetryingCall::isRetriable, attempt);
    }

    /// Starts a call that is repeated only after the errors that match `mayRetry`.
    static <T> CompletableFuture<T> start(
            Clock clock,
            Scheduler scheduler,
            BooleanSupplier isCancelled,
            Predicate<ApiError> mayRetry,
            LongFunction<CompletableFuture<T>> attempt) {
        var call = new RetryingCall<>(clock, scheduler, isCancelled, mayRetry, attempt);
        call.run();
        return call.result;
    }

    /// Returns whether the same call can succeed later.
    static boolean isRetriable(ApiError error) {
        // The topic was resolved on this node, so an unknown id means that it has been deleted.
        return error.reason().retry() != ErrorReason.Retry.NO
                && error.reason() != ErrorReason.UNKNOWN_TOPIC_ID;
    }

    private void run() {
        try {
            var _ =
                    attempt.apply(deadlineMs)
                            .whenComplete(
                                    (value, failure) -> {
                                        if (failure == null) {
                                            result.complete(value);
                                        } else {
                                            onFailure(failure);
                                        }
                                    });
        } catch (RuntimeException | Error e) {
            onFailure(e);
        }
    }

    private void onFailure(Throwable failure) {
        var error = Failures.toError("the transaction", failure);
        long delayMs = Objects.requireNonNullElse(error.retryDelay(), MIN_DELAY).toMillis();
        if (!mayRetry.test(error)
                || clock.monotonicMs() + delayMs >= deadlineMs
                || isCancelled.getAsBoolean()) {
            result.completeExceptionally(new ApiException(error));
            return;
        }
        var _ =
                scheduler.schedule(
                        delayMs,
                        () -> {
                            if (isCancelled.getAsBoolean()) {
                                result.completeExceptionally(new ApiException(error));
                            } else {
                                run();
                            }
                        });
    }
}
