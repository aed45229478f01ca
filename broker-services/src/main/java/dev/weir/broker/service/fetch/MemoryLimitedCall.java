// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/// Runs a read or a search, and returns its result only if that fits into the caller's memory.
///
/// The size of a result is not known in advance: a small compressed batch can contain megabytes,
/// and the batches may be on another node. A result that does not fit is therefore discarded, and
/// the call is repeated once the memory has been reserved.
///
/// Thread-safe; never blocks.
///
/// @param <R> the type of the result
final class MemoryLimitedCall<R> {

    private final FetchMemoryLimiter.Lease memory;
    private final Function<FetchMemoryLimiter.Lease, CompletableFuture<R>> call;
    private final ToLongFunction<R> sizeBytes;
    private final CompletableFuture<R> result = new CompletableFuture<>();

    /// Null between attempts, so that a discarded result can be garbage-collected.
    private volatile @Nullable CompletableFuture<R> running;

    /// @param memory holds the size of the result afterwards; closed by the caller
    /// @param call starts an attempt, which counts the batches that it reads in the given lease
    MemoryLimitedCall(
            FetchMemoryLimiter.Lease memory,
            Function<FetchMemoryLimiter.Lease, CompletableFuture<R>> call,
            ToLongFunction<R> sizeBytes) {
        this.memory = memory;
        this.call = call;
        this.sizeBytes = sizeBytes;
    }

    /// Starts the call. Cancelling the result cancels it.
    CompletableFuture<R> start() {
        var _ = result.whenComplete((_, _) -> cancelAttemptIfDone());
        attempt(memory);
        return result;
    }

    private void attempt(FetchMemoryLimiter.Lease batchMemory) {
        var started = call.apply(batchMemory);
        running = started;
        cancelAttemptIfDone();
        var _ =
                started.thenAccept(this::onResult)
                        .exceptionally(
                                failure -> {
                                    result.completeExceptionally(
                                            failure instanceof CompletionException
                                                            && failure.getCause() != null
                                                    ? failure.getCause()
                                                    : failure);
                                    return null;
                                });
    }

    private void cancelAttemptIfDone() {
        var attempt = running;
        if (attempt != null && result.isDone()) {
            attempt.cancel(false);
        }
    }

    private void onResult(R value) {
        running = null;
        long neededBytes = sizeBytes.applyAsLong(value);
        long missingBytes = neededBytes - memory.heldBytes();
        if (missingBytes <= ResponseMemoryLimiter.MAX_UNCOUNTED_BYTES
                || memory.tryAdd(missingBytes)) {
            result.complete(value);
        } else {
            memory.release();
            memory.await(neededBytes, () -> repeat(neededBytes));
        }
    }

    /// The batches are not counted again, because waiting for them with the memory held could
    /// deadlock.
    private void repeat(long reservedBytes) {
        try {
            attempt(memory.tryAdd(reservedBytes) ? memory.uncounted() : memory);
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }
}
