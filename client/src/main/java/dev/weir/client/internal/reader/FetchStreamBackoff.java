// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.internal.core.RetryBackoff;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Delays new fetch streams to a node that keeps refusing them. Without this delay, every partition
/// would open its own stream, because partitions retry independently. HTTP/2 servers close a
/// connection on which many streams are reset.
///
/// Not thread-safe. Holds one entry per node whose last stream was refused.
final class FetchStreamBackoff {
    private record Refusal(RetryBackoff backoff, long retryAtNs) {}

    private final Map<String, Refusal> refusals = new HashMap<>();

    /// Records that a stream ended before its first response.
    void onRefused(String node, long nowNs) {
        var previous = refusals.get(node);
        var backoff = previous == null ? RetryBackoff.forLeaders(nowNs) : previous.backoff();
        refusals.put(
                node,
                new Refusal(backoff, nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs())));
    }

    /// Records that a node has served a stream.
    void onServed(String node) {
        refusals.remove(node);
    }

    /// Returns the time until a stream to the node may be opened, rounded up; 0 if it may be now.
    long remainingMs(String node, long nowNs) {
        var refusal = refusals.get(node);
        return refusal == null
                ? 0
                : Math.max(0, Math.ceilDiv(refusal.retryAtNs() - nowNs, 1_000_000));
    }
}
