// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.metadata.config.CatchUpThrottleConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.replica.throttle.CatchUpThrottles;

/// Applies configuration changes to this node's catch-up throttles, which limit the replication
/// traffic for replicas outside the ISR.
///
/// Not thread-safe: called only by the thread that applies metadata.
public final class CatchUpThrottleUpdater implements ImageListener {
    private final int nodeId;
    private final CatchUpThrottles throttles;

    public CatchUpThrottleUpdater(int nodeId, CatchUpThrottles throttles) {
        this.nodeId = nodeId;
        this.throttles = throttles;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        throttles
                .incoming()
                .setRate(CatchUpThrottleConfig.incomingBytesPerSecond(image.configs(), nodeId));
        throttles
                .outgoing()
                .setRate(CatchUpThrottleConfig.outgoingBytesPerSecond(image.configs(), nodeId));
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        onSnapshot(image);
    }
}
