// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Validates the replicas that a client has chosen for new partitions, and creates their states.
/// The rules are those of Kafka's CreateTopics and CreatePartitions. Racks are not considered.
///
/// @param replicas the node ids of each new partition, with the preferred leader first
/// @param firstPartition the number of the first new partition
record ExplicitAssignment(List<List<Integer>> replicas, int firstPartition) {

    /// Returns a rejection unless the assignment is valid and has the given dimensions.
    Optional<ControllerDecision> validate(
            int partitions, int replicationFactor, BrokersImage brokers) {
        if (replicas.size() != partitions) {
            return reject(
                    "the replica assignment lists %d partition(s), but %d would be created; list the replicas of each new partition"
                            .formatted(replicas.size(), partitions));
        }
        for (int i = 0; i < partitions; i++) {
            var problem = findProblem(replicas.get(i), replicationFactor, brokers);
            if (problem.isPresent()) {
                return reject(
                        "invalid replicas for partition "
                                + (firstPartition + i)
                                + ": "
                                + problem.get());
            }
        }
        return Optional.empty();
    }

    /// Returns the initial states of a valid assignment.
    List<PartitionState> place(DecisionContext context) {

        var brokers = context.image().brokers();
        var placer = new ReplicaPlacer(context.image(), context.usableBrokers());
        var states = new ArrayList<PartitionState>();
        for (var nodes : replicas) {
            states.add(
                    placer.placeOn(
                            nodes.stream()
                                    .map(node -> brokers.broker(node).orElseThrow())
                                    .toList()));
        }
        return states;
    }

    private static Optional<String> findProblem(
            List<Integer> nodes, int replicationFactor, BrokersImage brokers) {
        var problem = ReassignmentValidator.findReplicaProblem(brokers, nodes, List.of());
        if (problem.isPresent()) {
            return problem;
        }
        if (nodes.size() != replicationFactor) {
            return Optional.of(
                    "%d node(s) are listed, but the replication factor is %d; list that many for every partition"
                            .formatted(nodes.size(), replicationFactor));
        }
        return nodes.stream()
                        .flatMap(node -> brokers.broker(node).stream())
                        .anyMatch(DecisionContext::isActive)
                ? Optional.empty()
                : Optional.of(
                        "none of the nodes "
                                + nodes
                                + " is live; start one of them, or choose other nodes");
    }

    private static Optional<ControllerDecision> reject(String message) {
        return Optional.of(
                ControllerDecision.reject(
                        CommandRejection.Code.INVALID_REPLICA_ASSIGNMENT, message));
    }
}
