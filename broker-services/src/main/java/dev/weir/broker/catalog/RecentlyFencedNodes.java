// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.catalog;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Tracks the nodes that were fenced a moment ago, after a failure or a shutdown.
///
/// Kafka lists a failed broker in its metadata until the broker's session expires, and some clients
/// rely on that: they look for a new coordinator after a connection to the old one fails, but not
/// after it has vanished from the list (confluentinc/librdkafka#5511). Weir can fence a node within
/// milliseconds, so it keeps listing the node for [#RETENTION_MS].
///
/// Thread-safe. Images must be applied in order.
public final class RecentlyFencedNodes implements ImageListener {

    /// Kafka's default session timeout, less its heartbeat interval.
    static final long RETENTION_MS = 7_000;

    private final LongSupplier nowMs;

    @GuardedBy("this")
    private final Map<Integer, Long> fencedAtMs = new HashMap<>();

    @GuardedBy("this")
    private ClusterImage applied = ClusterImage.EMPTY;

    /// @param nowMs a monotonic clock
    public RecentlyFencedNodes(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    @Override
    public synchronized void onSnapshot(ClusterImage image) {
        fencedAtMs.values().removeIf(timeMs -> !isRecent(timeMs));
        for (var broker : image.brokers().all()) {
            if (!broker.isFenced()) {
                fencedAtMs.remove(broker.nodeId());
            } else if (wasRunning(broker.nodeId())) {
                fencedAtMs.put(broker.nodeId(), nowMs.getAsLong());
            }
        }
        applied = image;
    }

    @Override
    public synchronized void onDelta(ClusterImage image, ImageDelta delta) {
        if (!delta.changedBrokers().isEmpty()) {
            onSnapshot(image);
        }
        applied = image;
    }

    /// Returns whether a node that the caller sees as fenced was running within [#RETENTION_MS].
    /// The caller's image may be newer than the last one that was applied here.
    public synchronized boolean contains(int fencedNodeId) {
        var timeMs = fencedAtMs.get(fencedNodeId);
        return timeMs == null ? wasRunning(fencedNodeId) : isRecent(timeMs);
    }

    private boolean isRecent(long timeMs) {
        return nowMs.getAsLong() - timeMs < RETENTION_MS;
    }

    @GuardedBy("this")
    private boolean wasRunning(int nodeId) {
        return applied.brokers().broker(nodeId).filter(broker -> !broker.isFenced()).isPresent();
    }
}
