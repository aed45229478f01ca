// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.service.catalog.BrokerMetadata;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.catalog.RecentlyFencedNodes;
import dev.weir.common.Endpoint;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/// Presents the cluster's brokers and partitions as they are advertised to Kafka clients. Normally
/// each unfenced node is one broker. In gateway mode, the whole cluster appears as a single broker
/// at one address.
///
/// Thread-safe.
public final class KafkaClusterView {

    /// The id of the single broker in gateway mode. Real node ids start at 1.
    private static final int GATEWAY_ID = 0;

    private final int nodeId;
    private final String clusterId;

    private final MetadataReadService metadata;
    private final RecentlyFencedNodes recentlyFenced;
    private final @Nullable Endpoint gateway;

    /// An advertised broker.
    public record Broker(int id, Endpoint endpoint, Optional<String> rack) {

        /// Returns a node as it is advertised without a gateway.
        public static Broker of(BrokerMetadata node) {
            var registration = node.registration();
            return new Broker(node.nodeId(), registration.clientEndpoint(), registration.rack());
        }
    }

    /// The advertised state of a partition.
    ///
    /// @param leader -1 if there is no unfenced leader
    public record Partition(
            Errors error,
            int leader,
            int leaderEpoch,
            List<Integer> replicas,
            List<Integer> isr,
            List<Integer> offline) {}

    /// Creates a view.
    ///
    /// @param gateway the single address through which clients reach all nodes; null if they
    ///   connect to each node directly
    public KafkaClusterView(
            int nodeId,
            UUID clusterId,
            MetadataReadService metadata,
            RecentlyFencedNodes recentlyFenced,
            @Nullable Endpoint gateway) {

        this.nodeId = nodeId;
        this.gateway = gateway;
        // Kafka's text form of an id: 22 Base64 characters.
        this.clusterId = KafkaUuids.toKafka(clusterId).toString();
        this.metadata = metadata;
        this.recentlyFenced = recentlyFenced;
    }

    public MetadataReadService metadata() {
        return metadata;
    }

    public int nodeId() {
        return nodeId;
    }

    public String clusterId() {
        return clusterId;
    }

    /// Returns whether the cluster is advertised as a single broker.
    public boolean isGateway() {
        return gateway != null;
    }

    /// Returns the broker id that is advertised for a node.
    public int advertisedId(int node) {
        return gateway == null ? node : GATEWAY_ID;
    }

    /// Returns whether a client that expects this cluster and broker has reached the right node.
    /// Every gateway is the cluster's single broker. It also accepts its own id, which clients
    /// learn from nodes that do not have the gateway's address yet.
    boolean isThisBroker(String expectedClusterId, int brokerId) {
        return clusterId.equals(expectedClusterId)
                && (brokerId == nodeId || brokerId == advertisedId(nodeId));
    }

    /// Returns the distinct advertised ids of the nodes.
    public List<Integer> advertisedId(List<Integer> nodes) {
        return gateway == null ? nodes : nodes.stream().map(this::advertisedId).distinct().toList();
    }

    /// Returns whether a client's list of replicas consists of the gateway's broker, which stands
    /// for the whole cluster and so leaves the choice of nodes to Weir.
    public boolean isWholeCluster(List<Integer> replicas) {
        return gateway != null && replicas.equals(List.of(GATEWAY_ID));
    }

    /// Returns a partition's replicas as Kafka lists them. During a reassignment, even a queued
    /// one, these are the target replicas followed by the replicas that will be removed (KIP-455).
    public static List<Integer> replicas(PartitionState state) {
        return state.isReassigning()
                ? Stream.concat(state.targetReplicas().stream(), state.replicas().stream())
                        .distinct()
                        .toList()
                : state.replicas();
    }

    /// Returns the advertised brokers, ordered by id.
    public List<Broker> brokers() {
        if (gateway != null) {
            return List.of(new Broker(GATEWAY_ID, gateway, Optional.empty()));
        }
        return liveBrokers().stream().map(Broker::of).toList();
    }

    /// Like [#brokers], and includes the [RecentlyFencedNodes], which lead no partition.
    public List<Broker> brokersWithRecentlyFenced() {
        if (gateway != null) {
            return brokers();
        }
        return metadata.brokers().values().stream()
                .filter(broker -> broker.membership() != BrokerMembership.DECOMMISSIONED)
                .filter(broker -> !broker.isFenced() || recentlyFenced.contains(broker.nodeId()))
                .map(Broker::of)
                .toList();
    }

    /// Removes the nodes that have begun a controlled shutdown, for a client that may send a
    /// request to every listed broker. It would wait for such a node until its timeout. If no
    /// broker would remain, all do, because clients treat an empty list as an error.
    public List<Broker> withoutShutDown(List<Broker> brokers) {
        var nodes = metadata.brokers();
        var remaining =
                brokers.stream().filter(each -> !hasShutDown(nodes.get(each.id()))).toList();
        return remaining.isEmpty() ? brokers : remaining;
    }

    private boolean hasShutDown(@Nullable BrokerMetadata node) {
        return node != null
                && (node.isShuttingDown()
                        || (node.isFenced() && recentlyFenced.hasShutDown(node.nodeId())));
    }

    /// Returns the broker id that is advertised as the controller. Any node accepts controller
    /// requests, so it is this node, unless it is decommissioned or shutting down and hence may be
    /// missing from the list of brokers.
    public int controllerId() {
        var self = metadata.brokers().get(nodeId);
        boolean isListed =
                self != null
                        && self.membership() != BrokerMembership.DECOMMISSIONED
                        && !self.isShuttingDown();
        return isListed
                ? advertisedId(nodeId)
                : withoutShutDown(brokers()).stream().map(Broker::id).findFirst().orElse(nodeId);
    }

    /// Returns the brokers that are neither fenced nor decommissioned, ordered by id.
    private List<BrokerMetadata> liveBrokers() {
        return metadata.brokers().values().stream().filter(BrokerMetadata::isServing).toList();
    }

    /// Returns the ids of the brokers that are not fenced.
    public static Set<Integer> unfenced(MetadataView view) {
        var brokers = view.brokers();
        brokers.values().removeIf(BrokerMetadata::isFenced);
        return brokers.keySet();
    }

    /// Returns the advertised state of a partition.
    ///
    /// @param unfenced see [#unfenced]
    public Partition partition(PartitionState state, Set<Integer> unfenced) {
        // A leader that is missing from the broker list would make clients refresh their metadata
        // in a loop.
        var leader = state.leader().stream().filter(unfenced::contains).findFirst();
        var replicas = replicas(state);
        return new Partition(
                leader.isPresent() ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE,
                leader.isPresent() ? advertisedId(leader.getAsInt()) : -1,
                state.leaderEpoch(),
                advertisedId(replicas),
                advertisedId(state.isr()),
                // In gateway mode, the single broker is never offline.
                isGateway()
                        ? List.of()
                        : replicas.stream()
                                .filter(replica -> !unfenced.contains(replica))
                                .toList());
    }
}
