// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/// This node and its cluster, as Kafka's clients are told of them.
///
/// **Threading:** any thread.
public final class KafkaClusterView {

    /// The one broker that clients see behind a gateway. Nodes have ids from 1 on.
    private static final int GATEWAY_ID = 0;

    private final int nodeId;
    private final String clusterId;
    private final Supplier<ClusterImage> image;
    private final @Nullable Endpoint gateway;

    /// A broker as clients see it.
    public record Broker(int id, Endpoint endpoint, Optional<String> rack) {}

    /// A partition as clients see it.
    ///
    /// @param leader -1 if it has none that clients can reach
    public record Partition(
            Errors error,
            int leader,
            int leaderEpoch,
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> offline) {}

    /// @param image the node's newest image
    /// @param gateway the one address by which clients reach all nodes; `null`: they reach each
    ///   node at its own
    public KafkaClusterView(
            int nodeId, UUID clusterId, Supplier<ClusterImage> image, @Nullable Endpoint gateway) {
        this.nodeId = nodeId;
        this.gateway = gateway;
        // As Kafka prints ids: 22 characters.
        this.clusterId = KafkaUuids.toKafka(clusterId).toString();
        this.image = image;
    }

    public int nodeId() {
        return nodeId;
    }

    public String clusterId() {
        return clusterId;
    }

    /// Whether clients see one broker, whatever leads where.
    public boolean isGateway() {
        return gateway != null;
    }

    /// The id under which clients see a node.
    public int advertisedId(int node) {
        return gateway == null ? node : GATEWAY_ID;
    }

    /// The same for several, each once.
    public List<Integer> advertisedId(List<Integer> nodes) {
        return gateway == null ? nodes : nodes.stream().map(this::advertisedId).distinct().toList();
    }

    /// Whom clients may connect to, by id.
    public List<Broker> brokers() {
        if (gateway != null) {
            return List.of(new Broker(GATEWAY_ID, gateway, Optional.empty()));
        }
        return liveBrokers().stream()
                .map(BrokerState::registration)
                .map(node -> new Broker(node.nodeId(), node.clientEndpoint(), node.rack()))
                .toList();
    }

    public ClusterImage image() {
        return image.get();
    }

    /// The nodes that serve, by id.
    public List<BrokerState> liveBrokers() {
        return image().brokers().all().stream().filter(broker -> !broker.isFenced()).toList();
    }

    public boolean isLive(int broker) {
        return image().brokers().broker(broker).filter(found -> !found.isFenced()).isPresent();
    }

    public Partition partition(PartitionState state) {
        // A leader that the answer does not list would send clients in circles.
        var leader = state.leader().stream().filter(this::isLive).findFirst();
        return new Partition(
                leader.isPresent() ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE,
                leader.isPresent() ? advertisedId(leader.getAsInt()) : -1,
                state.leaderEpoch(),
                advertisedId(state.replicas()),
                advertisedId(state.isr()),
                // Behind a gateway there is always one that answers.
                isGateway()
                        ? List.of()
                        : state.replicas().stream().filter(replica -> !isLive(replica)).toList());
    }
}
