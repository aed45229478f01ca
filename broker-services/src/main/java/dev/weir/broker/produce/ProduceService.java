// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce;

import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.image.TopicImage;

import java.util.concurrent.atomic.AtomicInteger;

/// Makes a [ProduceSession] for each connection or call that produces.
///
/// **Threading:** any thread.
public final class ProduceService {

    private final PartitionRouter router;
    private final LeaderLocator locator;
    private final RequestMeters meters;
    private final AtomicInteger keylessCounter = new AtomicInteger();

    /// @param router finds partitions on this node
    /// @param locator finds and reaches those on others
    public ProduceService(PartitionRouter router, LeaderLocator locator, RequestMeters meters) {
        this.router = router;
        this.locator = locator;
        this.meters = meters;
    }

    /// A client may send what any node leads. What another node brings for its client and is not
    /// led here is refused: two nodes that think of one another as the leader must not send a batch
    /// to and fro.
    public ProduceSession openSession(RequestContext caller) {
        var forwarder =
                caller.isForwarded()
                        ? null
                        : new ProduceForwarder(locator, router.partitions(), caller);
        return new ProduceSession(router, meters, caller, forwarder);
    }

    /// For a client that goes to the leaders itself: what is not led here is refused, and it hears
    /// who leads.
    public ProduceSession openLeaderOnlySession(RequestContext caller) {
        return new ProduceSession(router, meters, caller, null);
    }

    /// Where all records without a key of one request go: a partition that this node leads, another
    /// one for the next request.
    public int keylessPartition(TopicImage topic) {
        int count = topic.partitions().size();
        int first = Math.floorMod(keylessCounter.getAndIncrement(), count);
        for (int step = 0; step < count; step++) {
            int partition = (first + step) % count;
            if (router.isLeader(topic, partition)) {
                return partition;
            }
        }
        return first;
    }
}
