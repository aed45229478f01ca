// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.time.Clock;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Limits the time that repairs wait for a node that does not respond.
///
/// One thread repairs all logs of a data directory, and a replica outside the ISR is often on a
/// node that is down or hung. After a read without a response, the node is therefore skipped for
/// five times as long as that read took. A rejection concerns only one partition, and must not keep
/// the next one from its repair.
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
                            if (failure != null
                                    && Failures.unwrap(failure)
                                            instanceof PeerUnavailableException) {
                                long nowMs = clock.monotonicMs();
                                retryMs.merge(
                                        nodeId,
                                        nowMs + BACKOFF_FACTOR * (nowMs - startMs),
                                        Math::max);
                            }
                        });
    }
}
