// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

/// Detects a client that sends a request so slowly that the node should stop holding memory for it.
///
/// The monitor compares the bytes received with a schedule based on a given minimum rate. A request
/// is too slow once it is more than 15 seconds behind schedule. Sending quickly at first earns no
/// extra time later.
///
/// A stricter rule applies while other requests are waiting for the memory. The request may then be
/// only 2 seconds behind schedule. The minimum rate is also raised, if necessary, so that the whole
/// request would arrive within 30 seconds, the default request timeout of Kafka's clients.
///
/// The monitor measures time by counting its periodic checks instead of reading a clock, so a pause
/// of the node is not held against the client. Not thread-safe.
public final class ArrivalMonitor {

    /// The time between two calls of [#isTooSlow].
    public static final long CHECK_INTERVAL_MS = 500;

    private static final long GRACE_MS = 15_000;
    private static final long AWAITED_GRACE_MS = 2_000;
    private static final long AWAITED_DURATION_MS = 30_000;

    private final long minBytesPerMs;
    private final long awaitedBytesPerMs;
    private long checkedBytes;
    private long lagMs;
    private long awaitedLagMs;

    /// @param sizeBytes the size of the complete request
    /// @param minBytesPerMs at least 1
    public ArrivalMonitor(long sizeBytes, long minBytesPerMs) {
        this.minBytesPerMs = minBytesPerMs;
        this.awaitedBytesPerMs = Math.max(minBytesPerMs, sizeBytes / AWAITED_DURATION_MS);
    }

    /// Records one interval. The caller skips those in which the node does not let the client send.
    ///
    /// @param receivedBytes the part of the request that has arrived
    /// @param isAwaited see [MemoryBudget.PartialRequest#isDelayingOthers]
    public boolean isTooSlow(long receivedBytes, boolean isAwaited) {
        long bytes = receivedBytes - checkedBytes;
        checkedBytes = receivedBytes;
        lagMs = Math.max(0, lagMs + CHECK_INTERVAL_MS - bytes / minBytesPerMs);
        awaitedLagMs =
                Math.clamp(
                        awaitedLagMs + CHECK_INTERVAL_MS - bytes / awaitedBytesPerMs,
                        0,
                        AWAITED_GRACE_MS + CHECK_INTERVAL_MS);
        return lagMs > GRACE_MS || (isAwaited && awaitedLagMs > AWAITED_GRACE_MS);
    }
}
