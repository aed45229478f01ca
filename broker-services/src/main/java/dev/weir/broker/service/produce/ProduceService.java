// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;

import java.util.concurrent.atomic.AtomicInteger;

/// The protocol-independent entry point for producing records. It creates a [ProduceSession] for
/// each producer connection or call. Thread-safe.
public final class ProduceService {

    private final RequestPartitionResolver resolver;
    private final LeaderRouter router;
    private final UpstreamProduceStream.Connector connector;
    private final RequestResources resources;
    private final AtomicInteger keylessCounter = new AtomicInteger();

    /// @param resolver finds partitions on this node
    /// @param router finds the leaders of forwarded batches
    /// @param connector opens streams to leaders on other nodes
    public ProduceService(
            RequestPartitionResolver resolver,
            LeaderRouter router,
            UpstreamProduceStream.Connector connector,
            RequestResources resources) {
        this.resolver = resolver;
        this.router = router;
        this.connector = connector;
        this.resources = resources;
    }

    /// Opens a session that forwards batches to their leaders. A request that was itself forwarded
    /// is never forwarded again, so two nodes that each consider the other the leader cannot bounce
    /// a batch between them.
    public ProduceSession openSession(RequestContext caller) {
        var forwarder =
                caller.isForwarded()
                        ? null
                        : new ProduceForwarder(router, connector, resolver.partitions(), caller);
        return new ProduceSession(resolver, resources.meters(caller), caller, forwarder);
    }

    /// Opens a session for a client that routes to the leaders itself. A batch for a partition that
    /// this node does not lead is rejected with an error that names the leader.
    public ProduceSession openLeaderOnlySession(RequestContext caller) {
        return new ProduceSession(resolver, resources.meters(caller), caller, null);
    }

    /// Returns the meters that count the caller's requests.
    public RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }

    /// Chooses the partition for all keyless records of one request. It rotates between requests
    /// and prefers partitions that this node leads.
    public int keylessPartition(ResolvedTopic topic) {
        int count = topic.partitionCount();
        int first = Math.floorMod(keylessCounter.getAndIncrement(), count);
        for (int step = 0; step < count; step++) {
            int partition = (first + step) % count;
            if (resolver.isLeader(topic.partition(partition))) {
                return partition;
            }
        }
        return first;
    }
}
