// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Clock;

import java.util.HashMap;
import java.util.Map;

/// Tracks the nodes that were fenced in the last few seconds, after a failure or a shutdown, so
/// that they can still be listed as brokers in Kafka `Metadata` responses.
///
/// Some clients look for a new coordinator only after a connection to the old coordinator fails. If
/// that broker disappears from the list first, they do not look (confluentinc/librdkafka#5511).
/// Kafka lists a failed broker until its session expires, which gives these clients enough time.
/// Weir can fence a node within milliseconds, so it keeps listing the node for [#RETENTION_MS].
///
/// Thread-safe. Metadata images must be applied in order.
public final class RecentlyFencedNodes implements ImageListener {

    /// Kafka's default session timeout, less its heartbeat interval.
    static final long RETENTION_MS = 7_000;

    private record Fencing(long timeMs, boolean isAfterShutdown) {}

    private final Clock clock;

    @GuardedBy("this")
    private final Map<Integer, Fencing> fencings = new HashMap<>();

    @GuardedBy("this")
    private ClusterImage applied = ClusterImage.EMPTY;

    public RecentlyFencedNodes(Clock clock) {
        this.clock = clock;
    }

    @Override
    public synchronized void onSnapshot(ClusterImage image) {
        fencings.values().removeIf(fencing -> !isRecent(fencing));
        for (var broker : image.brokers().all()) {
            if (!broker.isFenced()) {
                fencings.remove(broker.nodeId());
            } else if (wasRunning(broker.nodeId())) {
                fencings.put(
                        broker.nodeId(), new Fencing(clock.monotonicMs(), broker.isShuttingDown()));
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
        var fencing = fencings.get(fencedNodeId);
        return fencing == null ? wasRunning(fencedNodeId) : isRecent(fencing);
    }

    /// Returns whether a node was fenced after a controlled shutdown within [#RETENTION_MS]. Unlike
    /// the node's state in the image, this outlasts the registration of its next process.
    public synchronized boolean hasShutDown(int nodeId) {
        var fencing = fencings.get(nodeId);
        return fencing != null && isRecent(fencing) && fencing.isAfterShutdown();
    }

    private boolean isRecent(Fencing fencing) {
        return clock.monotonicMs() - fencing.timeMs() < RETENTION_MS;
    }

    @GuardedBy("this")
    private boolean wasRunning(int nodeId) {
        return applied.brokers().broker(nodeId).filter(broker -> !broker.isFenced()).isPresent();
    }
}
