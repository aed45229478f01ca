// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handlers;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.NodeView;
import dev.weir.broker.kafka.gateway.Question.Reply;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.security.Caller;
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
/// @param here the handlers of this node
/// @param loops where connections to other nodes run
/// @param socket their kind
/// @param coordinators who coordinates a group
public record Nodes(
        NodeView cluster,
        Handlers here,
        EventLoopGroup loops,
        Class<? extends Channel> socket,
        BiFunction<String, Caller, CompletionStage<Integer>> coordinators) {

    /// Who is to be asked about a group: its coordinator, or this node while there is none, which
    /// has the right refusal.
    int coordinator(String group, Call call) {
        try {
            return coordinators
                    .apply(group, call.caller())
                    .toCompletableFuture()
                    .getNow(cluster.nodeId());
        } catch (ApiException | CompletionException none) {
            return cluster.nodeId();
        }
    }

    /// Who is to be asked about a partition: its leader, or this node, which has the right refusal.
    int leader(String name, Uuid topicId, int partition) {
        var topics = cluster.image().topics();
        Optional<TopicImage> topic =
                Uuid.ZERO_UUID.equals(topicId)
                        ? topics.topic(name)
                        : topics.topic(Ids.uuid(topicId));
        return topic.filter(found -> partition >= 0 && partition < found.partitions().size())
                .map(found -> found.partitions().get(partition).leader().orElse(cluster.nodeId()))
                .orElse(cluster.nodeId());
    }

    /// The connections of one client.
    Ways ways(Call call) {
        return call.ofConnection(Ways.class, Ways::new);
    }

    /// Connections to other nodes that belong to one client's.
    ///
    /// **Threading:** the client connection's event loop.
    final class Ways implements AutoCloseable {

        private final Map<Integer, Upstream> byNode = new HashMap<>();

        /// Asks a node.
        ///
        /// @param then told on the event loop
        void ask(int node, Question question, Call call, Consumer<Reply> then) {
            if (node == cluster.nodeId()) {
                here.handle(question.api(), question.request(), new InnerCall(call, then));
                return;
            }
            var known = byNode.get(node);
            if (known == null || known.isClosed()) {
                known = open(node, call, null).orElse(null);
            }
            if (known == null) {
                then.accept(new Reply.Lost(false));
            } else {
                byNode.put(node, known);
                known.ask(question, call::tryReserve, then);
            }
        }

        @Override
        public void close() {
            byNode.values().forEach(Upstream::close);
            byNode.clear();
        }
    }

    /// A connection of its own to another node.
    ///
    /// @param leases for responses with records; `null` if no fetch is sent
    Optional<Upstream> open(int node, Call call, @Nullable Supplier<FetchMemory.Lease> leases) {
        return cluster.image()
                .brokers()
                .broker(node)
                .map(
                        broker ->
                                new Upstream(
                                        call.loop(),
                                        socket,
                                        broker.registration().internalEndpoint(),
                                        leases));
    }
}
