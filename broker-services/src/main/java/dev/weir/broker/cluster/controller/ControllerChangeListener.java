// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

/// Runs a callback when a metadata image shows that a new controller has become active. On a node
/// that does not vote, this is the earliest sign of a controller failover.
///
/// Not thread-safe: called on the thread that applies metadata.
public final class ControllerChangeListener implements ImageListener {

    private final Runnable onChange;
    private long activationId = -1;

    /// @param onChange must not block; it should only enqueue work
    public ControllerChangeListener(Runnable onChange) {
        this.onChange = onChange;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        checkActivation(image);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        checkActivation(image);
    }

    private void checkActivation(ClusterImage image) {
        long latest = image.activation().activationId();
        if (latest != activationId) {
            activationId = latest;
            onChange.run();
        }
    }
}
