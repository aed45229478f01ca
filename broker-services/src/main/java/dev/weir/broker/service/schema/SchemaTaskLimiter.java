// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import dev.weir.broker.foundation.limits.request.OwnerTaskLimiter;
import dev.weir.broker.service.schema.state.SchemaErrors;
import dev.weir.common.limits.ResourceOwner;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Runs the schema registry's tasks through an [OwnerTaskLimiter], with a timeout and a bound on
/// each owner's backlog. Thread-safe; never blocks.
final class SchemaTaskLimiter {

    /// Further tasks of an owner fail with `SCHEMA_REGISTRY_UNAVAILABLE`.
    static final int MAX_WAITING = 1_000;

    private final OwnerTaskLimiter limiter;

    SchemaTaskLimiter(int maxPerOwner) {
        limiter = new OwnerTaskLimiter(maxPerOwner);
    }

    SchemaTaskLimiter(int maxPerOwner, int maxTotal) {
        limiter = new OwnerTaskLimiter(maxPerOwner, maxTotal);
    }

    /// Starts a task now or when earlier tasks have ended.
    ///
    /// @return fails with a `TimeoutException` after `timeoutMs`. A waiting task is then discarded,
    ///   and a started one counts until it ends
    <T> CompletableFuture<T> submit(
            ResourceOwner client, long timeoutMs, Supplier<CompletableFuture<T>> task) {
        var result = new CompletableFuture<T>().orTimeout(timeoutMs, TimeUnit.MILLISECONDS);
        if (!limiter.trySubmit(client, MAX_WAITING, task, result)) {
            result.completeExceptionally(
                    SchemaErrors.unavailable(
                            "%d requests of %s are waiting; retry"
                                    .formatted(MAX_WAITING, client.withoutClientId())));
        }
        return result;
    }
}
