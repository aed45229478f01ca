// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.time.Clock;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Limits the time that repairs wait for a node that does not respond.
///
/// One thread repairs all logs of a data directory, and a replica outside the ISR is often on a
/// node that is down or hung. After a failed read, the node is therefore skipped for five times as
/// long as that read took.
///
/// Thread-safe; never blocks.
final class FailedReadBackoff {

    private static final int BACKOFF_FACTOR = 5;

    private final Clock clock;

    /// The monotonic time until which a node is skipped, by node id.
    private final Map<Integer, Long> retryMs = new ConcurrentHashMap<>();

    FailedReadBackoff(Clock clock) {
        this.clock = clock;
    }

    /// Starts a read, or fails at once during the node's backoff.
    <T> CompletableFuture<T> attempt(int nodeId, Supplier<CompletableFuture<T>> read) {
        long startMs = clock.monotonicMs();
        if (startMs < retryMs.getOrDefault(nodeId, Long.MIN_VALUE)) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("a read from node " + nodeId + " has just failed"));
        }
        return read.get()
                .whenComplete(
                        (_, failure) -> {
                            if (failure != null) {
                                long nowMs = clock.monotonicMs();
                                retryMs.merge(
                                        nodeId,
                                        nowMs + BACKOFF_FACTOR * (nowMs - startMs),
                                        Math::max);
                            }
                        });
    }
}
