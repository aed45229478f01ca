// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.TestResources;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.time.Clock;

import java.util.List;
import java.util.UUID;

/// Assembles a [FetchService] without a node. It knows one topic with one partition.
public final class TestFetchService implements AutoCloseable {

    public static final int SELF = 9;
    public static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);

    public final RequestResources resources = TestResources.create();
    public final FetchService service;

    /// The leader that requests are routed to. The metadata image always names node 1.
    public volatile Leadership leadership = new Leadership.Leader(1, 0);

    private final StreamTimer timers = new StreamTimer();

    public TestFetchService(PartitionRegistry partitions, PeerChannels peers) {
        var state = PartitionState.builder(List.of(1), List.of(new UUID(9, 1))).build();
        var image =
                ClusterImage.EMPTY.with(
                        List.of(
                                new TopicCreated(PARTITION.topicId(), "t"),
                                new PartitionCreated(PARTITION.topicId(), 0, state)));
        var access = new AccessControl(Authorizer.ALLOW_ALL);
        service =
                new FetchService(
                        new RequestPartitionResolver(SELF, () -> image, partitions, access),
                        access,
                        new LeaderRouter(SELF, _ -> leadership, Clock.SYSTEM, timers),
                        new PeerClient(peers),
                        new PartitionCountNotifier(() -> image, Runnable::run),
                        resources,
                        new MemoryBudget(1 << 20),
                        Runnable::run,
                        timers,
                        new OpenStreamRegistry(),
                        new InMemorySchemas().decoders());
    }

    @Override
    public void close() {
        timers.close();
    }
}
