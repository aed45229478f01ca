// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.broker.limits.FetchMemory;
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

/// All nodes, this one too, as they are asked for clients.
///
/// @param cluster as this node knows it
/// @param localHandlers the handlers of this node
/// @param loops where connections to other nodes run
/// @param channelType their kind
/// @param coordinators who coordinates a group
public record GatewayRouter(
        KafkaClusterView cluster,
        KafkaHandlerRegistry localHandlers,
        EventLoopGroup loops,
        Class<? extends Channel> channelType,
        BiFunction<String, RequestContext, CompletionStage<Integer>> coordinators) {

    /// Who is to be asked about a group: its coordinator, or this node while there is none, which
    /// has the right refusal.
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

    /// Who is to be asked about a partition: its leader, or this node, which has the right refusal.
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

    /// The connections of one client.
    ClientConnections connections(KafkaCall call) {
        return call.connectionAttribute(ClientConnections.class, ClientConnections::new);
    }

    /// Connections to other nodes that belong to one client's.
    ///
    /// **Threading:** the client connection's event loop.
    final class ClientConnections implements AutoCloseable {

        private final Map<Integer, UpstreamConnection> byNode = new HashMap<>();

        /// Asks a node.
        ///
        /// @param onReply told on the event loop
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

    /// A connection of its own to another node.
    ///
    /// @param leases for responses with records; `null` if no fetch is sent
    Optional<UpstreamConnection> open(
            int node, KafkaCall call, @Nullable Supplier<FetchMemory.Lease> leases) {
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
