// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Watches the cluster metadata and invokes a callback when a broker's incarnation id changes,
/// which happens when it registers, restarts or is removed.
///
/// Not thread-safe: called only by the thread that applies metadata.
public final class IncarnationWatcher implements ImageListener {

    private final Executor executor;
    private final Consumer<Map<Integer, UUID>> onChange;
    private Map<Integer, UUID> lastIncarnations = Map.of();

    /// Creates a watcher.
    ///
    /// @param executor must run tasks one at a time, in order
    /// @param onChange receives the incarnation ids of all brokers, by node id
    public IncarnationWatcher(Executor executor, Consumer<Map<Integer, UUID>> onChange) {
        this.executor = executor;
        this.onChange = onChange;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        checkForChanges(image.brokers());
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        checkForChanges(image.brokers());
    }

    private void checkForChanges(BrokersImage brokers) {
        var incarnations =
                brokers.all().stream()
                        .collect(Collectors.toMap(BrokerState::nodeId, BrokerState::incarnation));
        if (!incarnations.equals(lastIncarnations)) {
            lastIncarnations = incarnations;
            executor.execute(() -> onChange.accept(incarnations));
        }
    }
}
