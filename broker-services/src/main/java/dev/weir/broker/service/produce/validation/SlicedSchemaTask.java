// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.validation;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.time.Clock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/// Runs the validation or encoding of records as a sequence of short tasks, called slices, so that
/// other users' work can run between them. No thread is blocked while a schema is loaded.
///
/// The work must end within the request's timeout, and within 30 seconds
/// ([ApiLimits#ACK_TIMEOUT_MS]) even if that timeout is longer.
///
/// A slice either completes the [#result], throws an exception that fails it, or schedules the next
/// slice. Slices therefore never run concurrently, and the result completes on the executor.
public final class SlicedSchemaTask<T> {

    /// The work after which a slice ends, in steps of a `WorkBudget`; at most about 10 ms.
    public static final long SLICE_STEPS = 200_000;

    private final String activity;
    private final Executor executor;
    private final long deadlineMs;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    /// @param activity names the work in errors, such as `validating the batch`
    /// @param executor must not reject tasks
    /// @param deadlineMs the monotonic time after which the result fails with a retriable error;
    ///   the first slice runs in any case
    public SlicedSchemaTask(String activity, Executor executor, long deadlineMs) {
        this.activity = activity;
        this.executor = executor;
        this.deadlineMs =
                Math.min(deadlineMs, Clock.SYSTEM.monotonicMs() + ApiLimits.ACK_TIMEOUT_MS);
    }

    public CompletableFuture<T> result() {
        return result;
    }

    /// Schedules the first slice, and returns the [#result].
    public CompletableFuture<T> start(Runnable slice) {
        submit(slice);
        return result;
    }

    /// Schedules the next slice.
    public void continueWith(Runnable slice) {
        if (remainingMs() <= 0) {
            throw timeout(ErrorReason.NODE_OVERLOADED, "; retry with fewer records");
        }
        submit(slice);
    }

    /// Schedules the next slice for when a lookup has succeeded. Its failure fails the result.
    public <S> void continueAfter(CompletableFuture<S> lookup, Consumer<S> slice) {
        // The timeout must not fail the lookup itself, which other requests may share.
        var _ =
                lookup.copy()
                        .orTimeout(remainingMs(), TimeUnit.MILLISECONDS)
                        .whenComplete(
                                (value, failure) ->
                                        submit(
                                                failure == null
                                                        ? () -> slice.accept(value)
                                                        : () -> fail(failure)));
    }

    private void submit(Runnable slice) {
        executor.execute(
                () -> {
                    try {
                        slice.run();
                    } catch (RuntimeException | Error e) {
                        fail(e);
                    }
                });
    }

    private void fail(Throwable failure) {
        result.completeExceptionally(toException(failure));
    }

    private ApiException toException(Throwable failure) {
        if (Failures.unwrap(failure) instanceof TimeoutException) {
            return timeout(
                    ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                    " while a schema was being loaded; retry");
        }
        var error = Failures.toError(activity, failure);
        if (error.reason() != ErrorReason.INVALID_SCHEMA) {
            return new ApiException(error);
        }
        // The parser's message can quote a schema that the caller is not allowed to see.
        return SchemaError.INVALID_SCHEMA.toException(
                activity + " failed, because this node cannot parse the registered schema");
    }

    private ApiException timeout(ErrorReason reason, String detail) {
        return new ApiException(ApiError.of(reason, activity + " timed out" + detail));
    }

    private long remainingMs() {
        return deadlineMs - Clock.SYSTEM.monotonicMs();
    }
}
