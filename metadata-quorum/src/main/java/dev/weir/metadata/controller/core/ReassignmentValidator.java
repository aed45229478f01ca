// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// Validates replica lists against a metadata image. The controller's validation is authoritative,
/// but a service that handles client requests can use the same checks to report an error for each
/// partition of a request. Stateless.
public final class ReassignmentValidator {

    private ReassignmentValidator() {}

    /// Returns the reason why a partition cannot be reassigned to `target`, if there is one.
    ///
    /// @param target the node ids; empty to cancel the partition's reassignment
    public static Optional<CommandRejection> validate(
            ClusterImage image, TopicIdPartition id, List<Integer> target) {
        var topic = image.topics().topic(id.topicId());
        if (topic.isEmpty()) {
            return rejection(
                    Code.UNKNOWN_TOPIC_ID,
                    "there is no topic with id " + id.topicId() + "; it may have been deleted");
        }
        var name = topic.get().name();
        var found = image.topics().partition(id);
        if (found.isEmpty()) {
            return rejection(
                    Code.UNKNOWN_PARTITION,
                    "topic '%s' has no partition %d; its partitions are 0 to %d"
                            .formatted(name, id.partition(), topic.get().partitions().size() - 1));
        }
        var state = found.get();
        var partition = name + "-" + id.partition();
        if (target.isEmpty()) {
            var prefix = "cannot cancel the reassignment of " + partition + ": ";
            return findCancelProblem(image, name, state)
                    .flatMap(
                            problem ->
                                    rejection(Code.INVALID_REPLICA_ASSIGNMENT, prefix + problem));
        }
        var prefix = "cannot reassign " + partition + ": ";
        return findReplicaProblem(image.brokers(), target, state.replicas())
                .or(() -> findInternalTopicProblem(image, name, target))
                .flatMap(problem -> rejection(Code.INVALID_REPLICA_ASSIGNMENT, prefix + problem));
    }

    /// Returns the cause and remedy if `replicas` is not a valid list of replicas.
    ///
    /// @param existing the nodes that already have a replica of the partition, and so may be in the
    ///   list even if they cannot receive new replicas
    public static Optional<String> findReplicaProblem(
            BrokersImage brokers, List<Integer> replicas, List<Integer> existing) {
        if (replicas.isEmpty()) {
            return Optional.of("the list of replicas is empty; name at least one node");
        }
        var seen = new TreeSet<Integer>();
        for (int node : replicas) {
            var broker = brokers.broker(node);
            if (!seen.add(node)) {
                return Optional.of(
                        "node "
                                + node
                                + " is listed twice; a node can hold only one replica of a"
                                + " partition");
            }
            if (broker.isEmpty()) {
                return Optional.of(
                        "there is no node "
                                + node
                                + "; choose from "
                                + brokers.assignable().stream().map(BrokerState::nodeId).toList());
            }
            if (existing.contains(node)) {
                continue;
            }
            if (brokers.membership(node).isLeaving()) {
                return Optional.of(
                        "node " + node + " is being decommissioned; choose another node");
            }
            if (!broker.get().hasUsableDirectory()) {
                return Optional.of(
                        "all data directories of node "
                                + node
                                + " have failed; choose another node");
            }
        }
        return Optional.empty();
    }

    /// A cancel is harmless as long as no added replica holds the only available copy.
    private static Optional<String> findCancelProblem(
            ClusterImage image, String topic, PartitionState state) {
        if (!state.isReassigning()) {
            return Optional.empty();
        }
        var original = state.originalReplicas();
        var addedMayHaveRecords =
                state.addedReplicas().stream()
                        .anyMatch(
                                node -> ReassignmentScheduler.mayHaveCommittedRecords(state, node));
        var hasLiveOriginal =
                original.stream()
                        .filter(state.isr()::contains)
                        .flatMap(node -> image.brokers().broker(node).stream())
                        .anyMatch(broker -> !broker.isFenced());
        return addedMayHaveRecords && !hasLiveOriginal
                ? Optional.of(
                        "none of its original replicas "
                                + original
                                + " is live and in sync; start one of those nodes, or reassign the"
                                + " partition to other nodes")
                : findInternalTopicProblem(image, topic, original);
    }

    /// [InternalTopicReplication] would immediately undo such a target.
    private static Optional<String> findInternalTopicProblem(
            ClusterImage image, String topic, List<Integer> target) {
        int minimum = TopicReplicationConfig.INTERNAL_REPLICATION_FACTOR;
        return TopicNameValidator.isInternal(topic)
                        && target.size() < minimum
                        && image.brokers().assignable().size() >= minimum
                ? Optional.of(
                        "an internal topic needs "
                                + minimum
                                + " replicas in this cluster; reassign it to at least "
                                + minimum
                                + " nodes, or shrink the cluster with 'weir cluster decommission ID"
                                + " --shrink-internal-topics'")
                : Optional.empty();
    }

    private static Optional<CommandRejection> rejection(Code code, String message) {
        return Optional.of(new CommandRejection(code, message));
    }
}
