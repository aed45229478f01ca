// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.UUID;

/// Notices when this process replaces a registration that its data directory does not know, which
/// is how the controller recognizes an older copy (ADR 0020). It only reports. A registration that
/// arrives as part of a snapshot is not examined.
///
/// Not thread-safe; images arrive one at a time.
public final class DataRollbackDetector implements ImageListener {

    private final int nodeId;
    private final UUID incarnation;
    private final List<UUID> knownIncarnations;
    private final Runnable onRollback;
    private @Nullable UUID registered;

    /// @param incarnation this process
    /// @param knownIncarnations the incarnations that the directory knows; empty if it cannot tell
    /// @param onRollback called at most once; must not block
    public DataRollbackDetector(
            int nodeId, UUID incarnation, List<UUID> knownIncarnations, Runnable onRollback) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.knownIncarnations = List.copyOf(knownIncarnations);
        this.onRollback = onRollback;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        registered = image.brokers().broker(nodeId).map(BrokerState::incarnation).orElse(null);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        var replaced = registered;
        onSnapshot(image);
        // A newly formatted directory knows only this process.
        if (incarnation.equals(registered)
                && replaced != null
                && knownIncarnations.size() > 1
                && !knownIncarnations.contains(replaced)) {
            onRollback.run();
        }
    }
}
