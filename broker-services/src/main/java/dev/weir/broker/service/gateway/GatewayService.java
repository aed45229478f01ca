// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.net.PeerEncryption;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.transaction.TransactionCoordinator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.time.Clock;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Supports gateway mode, in which clients reach the cluster through one node that relays their
/// requests. It finds the partition whose leader must serve a request, and opens a [GatewaySession]
/// for each client connection.
///
/// Thread-safe; never blocks.
public final class GatewayService {

    private final LeaderRouter router;
    private final Supplier<ClusterImage> image;
    private final AccessControl access;
    private final RequestResources resources;
    private final Class<? extends Channel> channelType;
    private final @Nullable PeerEncryption encryption;

    /// @param channelType the Netty channel class for connections to other nodes
    /// @param encryption secures those connections; null for plaintext
    public GatewayService(
            LeaderRouter router,
            Supplier<ClusterImage> image,
            AccessControl access,
            RequestResources resources,
            Class<? extends Channel> channelType,
            @Nullable PeerEncryption encryption) {
        this.encryption = encryption == null ? null : new HandshakeThrottle(encryption);
        this.router = router;
        this.image = image;
        this.access = access;
        this.resources = resources;
        this.channelType = channelType;
    }

    /// Opens the session of a client connection.
    ///
    /// @param loop the event loop of that connection
    /// @param greeting encodes the first request of a connection to another node, which must carry
    ///   the given [ContextHeader] value. Its response is ignored
    public GatewaySession openSession(
            RequestContext caller, EventLoop loop, Function<byte[], List<ByteBuf>> greeting) {
        return new GatewaySession(
                router,
                caller,
                loop,
                nodeId -> {
                    var broker = image.get().brokers().broker(nodeId).orElse(null);
                    if (broker == null) {
                        return null;
                    }
                    return new PeerConnection(
                            nodeId,
                            broker.registration().internalEndpoint(),
                            new Bootstrap().group(loop).channel(channelType),
                            encryption == null
                                    ? null
                                    : encryption.newHandler(OptionalInt.of(nodeId)),
                            greeting.apply(
                                    ContextHeader.encode(caller, Clock.SYSTEM.monotonicMs())));
                });
    }

    /// Returns the id of this node.
    public int nodeId() {
        return router.nodeId();
    }

    /// Returns the ids of the nodes that are not fenced.
    public List<Integer> unfencedNodeIds() {
        return image.get().brokers().all().stream()
                .filter(broker -> !broker.isFenced())
                .map(broker -> broker.nodeId())
                .toList();
    }

    /// Returns the meters that count the caller's requests.
    public RequestMeters meters(RequestContext caller) {
        return resources.meters(caller);
    }

    /// Returns the node that leads a partition, or this node if none does.
    public int leader(RouteTarget target) {
        return router.leader(target.partition()) instanceof Leadership.Leader(int nodeId, _)
                ? nodeId
                : nodeId();
    }

    /// Returns a topic, or empty if it is unknown or the caller may not perform `operation` on it.
    /// Such entries stay on this node, so the state of their leaders cannot affect the response.
    public Optional<ResolvedTopic> topic(
            RequestContext caller, Operation operation, RequestedTopic topic) {
        return access.findTopic(image.get(), topic, caller, operation).map(ResolvedTopic::of);
    }

    /// Returns the partition whose leader coordinates a group, or empty before the first group.
    public Optional<RouteTarget> coordinator(String group) {
        return coordinator(OFFSETS_TOPIC, group);
    }

    /// Returns the partition whose leader coordinates a transactional id, or empty before the first
    /// such id.
    public Optional<RouteTarget> transactionCoordinator(String transactionalId) {
        return coordinator(TransactionCoordinator.STATE_TOPIC, transactionalId);
    }

    private Optional<RouteTarget> coordinator(CoordinatorTopic topic, String key) {
        return topic.find(image.get())
                .map(found -> target(found, CoordinatorTopic.partitionOf(key, found).partition()));
    }

    /// Returns all partitions whose leaders coordinate groups.
    public List<RouteTarget> coordinators() {
        var topic = OFFSETS_TOPIC.find(image.get()).orElse(null);
        return topic == null
                ? List.of()
                : IntStream.range(0, topic.partitions().size())
                        .mapToObj(index -> target(topic, index))
                        .toList();
    }

    private static RouteTarget target(TopicImage topic, int partition) {
        return RouteTarget.of(ResolvedTopic.of(topic), partition, OptionalInt.empty());
    }
}
