// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.MessageSanitizer;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.Partition;
import dev.weir.replica.core.NotLeaderHint;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Finds what a request names: the topic in the image, by name or id, and its partition on this
/// node.
///
/// **Threading:** any thread; never blocks.
public final class PartitionRouter {

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final PartitionRegistry partitions;
    private final AccessControl access;

    /// @param nodeId this node
    /// @param image the node's newest image
    /// @param partitions the node's replicas
    public PartitionRouter(
            int nodeId,
            Supplier<ClusterImage> image,
            PartitionRegistry partitions,
            AccessControl access) {
        this.nodeId = nodeId;
        this.image = image;
        this.partitions = partitions;
        this.access = access;
    }

    /// The node's replicas.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// The topic that a request names, if the caller may do this to it.
    ///
    /// @throws ApiException as [AccessControl#resolveTopic]
    public TopicImage topic(TopicKey key, RequestContext caller, Operation operation) {
        return access.resolveTopic(image.get(), key, caller, operation);
    }

    /// The number of a partition that the topic has.
    ///
    /// @throws ApiException `INVALID_REQUEST`, `UNKNOWN_TOPIC_OR_PARTITION`
    public static int partition(TopicImage topic, int partition) {
        if (partition < 0) {
            throw new ApiException(
                    ApiError.badField("partition", "must be 0 or more, not " + partition));
        }
        if (partition >= topic.partitions().size()) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                            "topic "
                                    + MessageSanitizer.quote(topic.name())
                                    + " has no partition "
                                    + partition
                                    + "; it has 0 to "
                                    + (topic.partitions().size() - 1)));
        }
        return partition;
    }

    /// This node's replica of a partition that exists.
    ///
    /// @param requestEpoch leader epoch that the caller named, for the wording of refusals
    /// @throws ApiException `NOT_LEADER`, `NO_LEADER`
    public Partition replica(TopicImage topic, int partition, OptionalInt requestEpoch) {
        var replica = partitions.find(new TopicIdPartition(topic.topicId(), partition));
        if (replica.isPresent()) {
            return replica.get();
        }
        var state = topic.partitions().get(partition);
        var errors = new PartitionErrors(topic.name(), partition, requestEpoch);
        int leader = state.leader().orElse(PartitionAssignment.NO_LEADER);
        // Where the image names this node, the log is still being opened.
        boolean hasNoLeader = leader == PartitionAssignment.NO_LEADER || leader == nodeId;
        throw new ApiException(
                hasNoLeader
                        ? errors.noLeader()
                        : errors.notLeader(new NotLeaderHint(leader, state.leaderEpoch())));
    }

    /// This node's replica of a partition that existed a moment ago.
    ///
    /// @throws ApiException `NOT_LEADER`, `NO_LEADER`, `UNKNOWN_TOPIC_ID`
    public Partition replica(TopicIdPartition id, OptionalInt requestEpoch) {
        var topic =
                image.get()
                        .topics()
                        .topic(id.topicId())
                        .orElseThrow(() -> new ApiException(TopicErrors.unknown(id.topicId())));
        return replica(topic, id.partition(), requestEpoch);
    }

    /// Who answers for a partition.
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

    /// Whether the replica here leads, or nobody does and it is the only one that could: it knows
    /// best why it does not, and may still be read.
    private boolean isServedLocally(PartitionState state) {
        return state.leader().isPresent()
                ? state.leader().getAsInt() == nodeId
                : state.replicas().equals(List.of(nodeId)) || state.isr().equals(List.of(nodeId));
    }

    /// This node's replica, where it is the one to answer.
    public Optional<Partition> leadingReplica(TopicImage topic, TopicIdPartition id) {
        return isServedLocally(topic.partitions().get(id.partition()))
                ? partitions.find(id)
                : Optional.empty();
    }

    /// Who serves a reader in that rack from nearer by than this node, which leads.
    ///
    /// @param rack empty: the reader did not say
    public Optional<BrokerState> preferredReadReplica(TopicIdPartition id, String rack) {
        return rack.isEmpty()
                ? Optional.empty()
                : ReplicaSelector.find(image.get(), id, nodeId, rack);
    }

    /// Whether this node has a replica that leads.
    public boolean isLeader(TopicImage topic, int partition) {
        return partitions
                .find(new TopicIdPartition(topic.topicId(), partition))
                .filter(Partition::isLeader)
                .isPresent();
    }
}
