// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.status.OutageStartTracker;
import dev.weir.broker.operations.reassignment.core.ClusterUsage;
import dev.weir.broker.operations.reassignment.core.NodeUsage;
import dev.weir.broker.operations.reassignment.wire.NodeUsageCodec;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/// Asks all live nodes for their current disk space and replica sizes. Nothing is cached. A node
/// that does not respond is left out. Thread-safe; never blocks.
///
/// @param nodeId the id of this node
/// @param executor runs the code that processes the collected usage, such as computing a
///   reassignment plan
public record ClusterUsageCollector(
        int nodeId,
        LocalUsageSource local,
        PeerClient peers,
        OutageStartTracker outages,
        Executor executor) {
    /// Longer than a node waits for its own disks, and shorter than one attempt of a client.
    private static final long TIMEOUT_MS = 3_000;

    /// Collects the sizes of the given topics, and of all topics that are being reassigned.
    CompletableFuture<ClusterUsage> collect(
            ClusterImage image, Collection<UUID> topicIds, Visibility visibility) {
        var topics = new HashSet<>(topicIds);
        image.topics().reassigning().forEach(id -> topics.add(id.topicId()));
        var self =
                RequestContext.ofNode(nodeId).withDeadline(Clock.SYSTEM.monotonicMs() + TIMEOUT_MS);
        var reports = new ConcurrentHashMap<Integer, NodeUsage>();
        var pending = new ArrayList<CompletableFuture<?>>();
        for (var broker : image.brokers().all()) {
            int node = broker.nodeId();
            if (!broker.isFenced()) {
                var read =
                        node == nodeId
                                ? local.read(topics)
                                : NodeUsageCodec.call(peers, node, self, topics);
                pending.add(read.thenAccept(usage -> reports.put(node, usage)));
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .handleAsync(
                        (_, _) -> new ClusterUsage(image, reports, downForMs(image), visibility),
                        executor);
    }

    /// Collects the sizes of all topics.
    CompletableFuture<ClusterUsage> collectAll(ClusterImage image, Visibility visibility) {
        return collect(image, image.topics().byId().keySet(), visibility);
    }

    private Map<Integer, Long> downForMs(ClusterImage image) {
        long nowMs = System.currentTimeMillis();
        var durations = new HashMap<Integer, Long>();
        for (int node : image.brokers().byId().keySet()) {
            outages.fencedSince(node)
                    .ifPresent(sinceMs -> durations.put(node, Math.max(0, nowMs - sinceMs)));
        }
        return durations;
    }
}
