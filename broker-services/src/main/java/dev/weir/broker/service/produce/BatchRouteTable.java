// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.service.produce.core.LocalOrForwardRouter;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;

/// Tracks, for one produce session, whether each partition's in-flight batches go to the local
/// replica or are forwarded. It holds a [LocalOrForwardRouter] for each partition that has batches
/// in flight.
///
/// Thread-safe.
final class BatchRouteTable {

    private final Map<TopicIdPartition, LocalOrForwardRouter> byPartition = new HashMap<>();

    /// See [LocalOrForwardRouter#tryLocal].
    synchronized boolean tryLocal(TopicIdPartition partition, int epoch) {
        return byPartition
                .computeIfAbsent(partition, _ -> new LocalOrForwardRouter())
                .tryLocal(epoch);
    }

    /// See [LocalOrForwardRouter#onLocalEnded].
    synchronized boolean onLocalEnded(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        if (route == null) {
            return false;
        }
        boolean isReady = route.onLocalEnded();
        removeIfUnused(partition, route);
        return isReady;
    }

    synchronized boolean isLocal(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        return route != null && route.isLocal();
    }

    synchronized void onForwardStarted(TopicIdPartition partition) {
        byPartition.computeIfAbsent(partition, _ -> new LocalOrForwardRouter()).onForwardStarted();
    }

    synchronized void onForwardEnded(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        if (route != null) {
            route.onForwardEnded();
            removeIfUnused(partition, route);
        }
    }

    private void removeIfUnused(TopicIdPartition partition, LocalOrForwardRouter route) {
        if (route.isUnused()) {
            byPartition.remove(partition);
        }
    }
}
