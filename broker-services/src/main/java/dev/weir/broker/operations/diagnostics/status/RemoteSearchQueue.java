// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.mailbox.SerialExecutor;

import java.util.IdentityHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Limits the downloads and the delay that the time lag of groups in the remote tier costs a status
/// report. A search that has not started in time is dropped. One that has started continues, so the
/// next report finds its records in the cache.
///
/// Thread-safe; never blocks.
final class RemoteSearchQueue {

    static final int MAX_RUNNING = 4;
    private static final long TIMEOUT_MS = 500;

    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);

    /// The searches by their results. The order is arbitrary, so that each report drops other ones.
    private final IdentityHashMap<CompletableFuture<Long>, Supplier<CompletableFuture<Long>>>
            queued = new IdentityHashMap<>();

    private int running;

    /// Returns the timestamp that a search finds, or 0 if it fails or is too late.
    CompletableFuture<Long> submit(Supplier<CompletableFuture<Long>> search) {
        var result = new CompletableFuture<Long>();
        serialExecutor.run(
                () -> {
                    queued.put(result, search);
                    startNext();
                });
        return result.completeOnTimeout(0L, TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .whenComplete((_, _) -> serialExecutor.run(() -> queued.remove(result)));
    }

    private void startNext() {
        if (running == MAX_RUNNING || queued.isEmpty()) {
            return;
        }
        var result = queued.keySet().iterator().next();
        running++;
        var _ =
                CompletableFuture.completedFuture(queued.remove(result))
                        .thenCompose(Supplier::get)
                        .exceptionally(_ -> 0L)
                        .thenAccept(
                                timestampMs -> {
                                    serialExecutor.run(this::onFinished);
                                    result.complete(timestampMs);
                                });
    }

    private void onFinished() {
        running--;
        startNext();
    }
}
