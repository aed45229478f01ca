// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.cluster.routing.LeaderErrors;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.service.schema.state.SchemaErrors;

import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/// Chains the schema registry's futures, and translates their failures.
final class SchemaFutures {

    /// The errors, other than leadership errors, after which a client should simply retry.
    private static final Set<ErrorReason> TEMPORARY_ERRORS =
            EnumSet.of(
                    ErrorReason.NODE_OVERLOADED,
                    ErrorReason.NO_CONTROLLER,
                    ErrorReason.OUTCOME_UNKNOWN,
                    ErrorReason.CHANGE_OUTCOME_UNKNOWN);

    private SchemaFutures() {}

    /// Starts an operation. If it throws an exception, returns a failed future instead.
    static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
        return CompletableFuture.completedFuture(operation).thenCompose(Supplier::get);
    }

    /// Completes `target` with the value or the unwrapped failure of `source`.
    static <T> void forward(CompletableFuture<T> source, CompletableFuture<T> target) {
        var _ =
                source.whenComplete(
                        (value, failure) -> {
                            if (failure == null) {
                                target.complete(value);
                            } else {
                                target.completeExceptionally(Failures.unwrap(failure));
                            }
                        });
    }

    static boolean hasReason(Throwable failure, ErrorReason reason) {
        return Failures.unwrap(failure) instanceof ApiException e && e.error().reason() == reason;
    }

    /// Reports every failure to reach the coordinator as `SCHEMA_REGISTRY_UNAVAILABLE`.
    static <T> CompletableFuture<T> withClientErrors(CompletableFuture<T> result) {
        return result.exceptionally(
                failure -> {
                    throw toClientError(failure);
                });
    }

    static ApiException toClientError(Throwable failure) {
        var cause = Failures.unwrap(failure);
        if (cause instanceof TimeoutException || cause instanceof CancellationException) {
            return SchemaErrors.timedOut();
        }
        var error = Failures.toError("a schema request", cause);
        return LeaderErrors.isLeadershipError(error.reason())
                        || TEMPORARY_ERRORS.contains(error.reason())
                ? SchemaErrors.unavailable(error.message())
                : new ApiException(error);
    }
}
