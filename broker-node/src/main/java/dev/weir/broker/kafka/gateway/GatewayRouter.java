// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.image.TopicImage;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;

import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Routes requests in gateway mode: finds the partition leader or group coordinator and sends the
/// request to that node, which may be the local one.
///
/// @param cluster this node's view of the cluster
/// @param localHandlers this node's own handlers
/// @param loops the event loops for connections to other nodes
/// @param channelType the Netty channel class for those connections
/// @param coordinators looks up the node id of a group's coordinator
public record GatewayRouter(
        KafkaClusterView cluster,
        KafkaHandlerRegistry localHandlers,
        EventLoopGroup loops,
        Class<? extends Channel> channelType,
        BiFunction<String, RequestContext, CompletionStage<Integer>> coordinators) {

    /// Returns the id of the group's coordinator. If none is known, returns the local node, whose
    /// handler produces the appropriate error.
    int coordinator(String group, KafkaCall call) {
        try {
            return coordinators
                    .apply(group, call.caller())
                    .toCompletableFuture()
                    .getNow(cluster.nodeId());
        } catch (ApiException | CompletionException ignored) {
            return cluster.nodeId();
        }
    }

    /// Returns the id of the partition's leader. If the partition is unknown or offline, returns
    /// the local node, whose handler produces the appropriate error.
    int leader(String name, Uuid topicId, int partition) {
        var topics = cluster.image().topics();
        Optional<TopicImage> topic =
                Uuid.ZERO_UUID.equals(topicId)
                        ? topics.topic(name)
                        : topics.topic(KafkaUuids.toJava(topicId));
        return topic.filter(found -> partition >= 0 && partition < found.partitions().size())
                .map(found -> found.partitions().get(partition).leader().orElse(cluster.nodeId()))
                .orElse(cluster.nodeId());
    }

    /// Returns the upstream connections of the client connection that `call` arrived on.
    ClientConnections connections(KafkaCall call) {
        return call.connectionAttribute(ClientConnections.class, ClientConnections::new);
    }

    /// The connections to other nodes that were opened for one client connection and are closed
    /// with it.
    ///
    /// Not thread-safe: confined to the event loop of the client connection.
    final class ClientConnections implements AutoCloseable {

        private final Map<Integer, UpstreamConnection> byNode = new HashMap<>();

        /// Sends a request to a node, or to the local handlers if `node` is this node.
        ///
        /// @param onReply called on the event loop
        void send(int node, NodeRequest request, KafkaCall call, Consumer<Reply> onReply) {
            if (node == cluster.nodeId()) {
                localHandlers.handle(
                        request.api(), request.request(), new GatewayLocalCall(call, onReply));
                return;
            }
            var upstream = byNode.get(node);
            if (upstream == null || upstream.isClosed()) {
                upstream = open(node, call, null).orElse(null);
            }
            if (upstream == null) {
                onReply.accept(new Reply.Lost(false));
            } else {
                byNode.put(node, upstream);
                upstream.submit(request, call::tryReserve, onReply);
            }
        }

        @Override
        public void close() {
            byNode.values().forEach(UpstreamConnection::close);
            byNode.clear();
        }
    }

    /// Opens a new connection to another node. Returns empty if the node is not registered.
    ///
    /// @param leases supplies memory leases for fetch responses; `null` if the connection is not
    ///   used for fetches
    Optional<UpstreamConnection> open(
            int node, KafkaCall call, @Nullable Supplier<FetchMemoryLimiter.Lease> leases) {
        return cluster.image()
                .brokers()
                .broker(node)
                .map(
                        broker ->
                                new UpstreamConnection(
                                        call.eventLoop(),
                                        channelType,
                                        broker.registration().internalEndpoint(),
                                        leases));
    }
}
