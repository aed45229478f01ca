// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.PendingFetch;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Detaches a call from its reads when it ends. A read can wait long for the remote tier, and would
/// keep the call's filter and matches in memory after the budgets have stopped counting them.
///
/// Thread-safe.
final class CallScopedReads {

    private CallScopedReads() {}

    /// Cancels a fetch when `call` completes.
    static void cancelAtEnd(CompletableFuture<?> call, PendingFetch fetch) {
        var _ = call.whenComplete((_, _) -> fetch.cancel());
    }

    /// Returns a listener that refers to `listener` only until `call` completes.
    static ListOffsetsListener untilEnd(CompletableFuture<?> call, ListOffsetsListener listener) {
        var current = new AtomicReference<>(listener);
        var _ = call.whenComplete((_, _) -> current.set(_ -> {}));
        return outcome -> Objects.requireNonNull(current.get()).onOutcome(outcome);
    }
}
