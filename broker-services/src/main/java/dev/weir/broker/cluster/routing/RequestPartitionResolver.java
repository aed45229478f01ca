// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.Partition;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Supplier;

/// Resolves the topic and partition of a request: looks up the topic by name or id, checks
/// authorization, and finds the local replica or the current leader.
///
/// Thread-safe; never blocks.
public final class RequestPartitionResolver {

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final PartitionRegistry partitions;
    private final AccessControl access;

    /// Creates a resolver.
    ///
    /// @param nodeId the id of this node
    /// @param image supplies the latest metadata image
    /// @param partitions the replicas on this node
    public RequestPartitionResolver(
            int nodeId,
            Supplier<ClusterImage> image,
            PartitionRegistry partitions,
            AccessControl access) {
        this.nodeId = nodeId;
        this.image = image;
        this.partitions = partitions;
        this.access = access;
    }

    /// Returns whether a topic has `remote.storage.enable=true`.
    public boolean isTiered(UUID topicId) {
        return TopicTieringConfig.isEnabled(image.get().configs(), topicId);
    }

    /// Returns the replicas on this node.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// Returns the topic for `key` if the caller is authorized to perform `operation` on it.
    ///
    /// @throws ApiException see [AccessControl#resolveTopic]
    public ResolvedTopic topic(RequestedTopic key, RequestContext caller, Operation operation) {
        return ResolvedTopic.of(access.resolveTopic(image.get(), key, caller, operation));
    }

    /// Checks that the caller may write in the transactions of a transactional id.
    ///
    /// @throws ApiException see [AccessControl#requireTransactionalId]
    public void requireTransactionalId(String transactionalId, RequestContext caller) {
        access.requireTransactionalId(caller, Operation.WRITE, transactionalId);
    }

    /// Returns this node's replica of an existing partition.
    ///
    /// @param requestEpoch the leader epoch in the request, used only to build the error: a stale
    ///   epoch turns `NOT_LEADER` into `FENCED_LEADER_EPOCH`
    /// @throws ApiException `NOT_LEADER` or `NO_LEADER` if this node has no replica, or
    ///   `UNKNOWN_TOPIC_ID` if that is because the topic has been deleted
    public Partition replica(TopicIdPartition id, OptionalInt requestEpoch) {
        var replica = partitions.find(id);
        if (replica.isPresent()) {
            return replica.get();
        }
        var topic =
                image.get()
                        .topics()
                        .topic(id.topicId())
                        .orElseThrow(() -> new ApiException(TopicErrors.unknown(id.topicId())));
        var state = topic.partitions().get(id.partition());
        var errors = new PartitionErrors(topic.name(), id.partition(), requestEpoch);
        int leader = state.leader().orElse(PartitionAssignment.NO_LEADER);
        // If the metadata names this node as the leader, the log is still being opened.
        boolean hasNoLeader = leader == PartitionAssignment.NO_LEADER || leader == nodeId;
        throw new ApiException(
                hasNoLeader
                        ? errors.noLeader()
                        : errors.notLeader(new NotLeaderHint(leader, state.leaderEpoch())));
    }

    /// Returns the node that serves the partition according to the latest metadata. For a
    /// leaderless partition, that is this node if it has the only replica or the only ISR member.
    public Leadership leader(TopicIdPartition id) {
        var topic = image.get().topics().topic(id.topicId()).orElse(null);
        if (topic == null || id.partition() >= topic.partitions().size()) {
            return new Leadership.Deleted();
        }
        var state = topic.partitions().get(id.partition());
        if (isServedLocally(state)) {
            return new Leadership.Leader(nodeId, state.leaderEpoch());
        }
        return state.leader().isPresent()
                ? new Leadership.Leader(state.leader().getAsInt(), state.leaderEpoch())
                : new Leadership.NoLeader(state.leaderEpoch());
    }

    /// Returns whether this node is the leader, or the only candidate for a leaderless partition.
    /// In the second case the local replica can give the most precise error and may still be
    /// readable.
    private boolean isServedLocally(PartitionState state) {
        return state.leader().isPresent()
                ? state.leader().getAsInt() == nodeId
                : state.replicas().equals(List.of(nodeId)) || state.isr().equals(List.of(nodeId));
    }

    /// Returns the leader epoch in which this node serves the partition, as defined by [#leader],
    /// or -1 if it does not.
    public int localLeaderEpoch(TopicIdPartition id) {
        return leader(id) instanceof Leadership.Leader(int leader, int epoch) && leader == nodeId
                ? epoch
                : -1;
    }

    /// Returns an in-sync follower in the consumer's rack (KIP-392), or empty if this node should
    /// serve the consumer itself.
    ///
    /// @param rack the consumer's rack; empty if it did not send one
    public Optional<BrokerState> preferredReadReplica(TopicIdPartition id, String rack) {
        return rack.isEmpty()
                ? Optional.empty()
                : ReplicaSelector.find(image.get(), id, nodeId, rack);
    }

    /// Returns whether this node's replica is currently the leader.
    public boolean isLeader(TopicIdPartition id) {
        return partitions.find(id).filter(Partition::isLeader).isPresent();
    }
}
