// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.produce.core.BatchRoute;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.Map;

/// The [BatchRoute] of each partition to which one sender has batches on their way.
///
/// **Threading:** any thread.
final class BatchRoutes {

    private final Map<TopicIdPartition, BatchRoute> byPartition = new HashMap<>();

    /// See [BatchRoute#tryLocal].
    synchronized boolean tryLocal(TopicIdPartition partition, int epoch) {
        return byPartition.computeIfAbsent(partition, _ -> new BatchRoute()).tryLocal(epoch);
    }

    /// See [BatchRoute#localEnded].
    synchronized boolean localEnded(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        if (route == null) {
            return false;
        }
        boolean isReady = route.localEnded();
        forgetIfUnused(partition, route);
        return isReady;
    }

    synchronized boolean isLocal(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        return route != null && route.isLocal();
    }

    synchronized void forwardedBegan(TopicIdPartition partition) {
        byPartition.computeIfAbsent(partition, _ -> new BatchRoute()).forwardedBegan();
    }

    synchronized void forwardedEnded(TopicIdPartition partition) {
        var route = byPartition.get(partition);
        if (route != null) {
            route.forwardedEnded();
            forgetIfUnused(partition, route);
        }
    }

    private void forgetIfUnused(TopicIdPartition partition, BatchRoute route) {
        if (route.isUnused()) {
            byPartition.remove(partition);
        }
    }
}
