// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.function.IntPredicate;

/// The stage of one partition's reassignment. Each stage names the condition that the reassignment
/// is waiting for. The controller acts on the stage, and status reports describe it.
///
/// A leader cannot push a corrupt batch, so a reassignment is reported as blocked if no in-sync
/// replica is intact. A node receives only a limited number of partitions at a time, and a blocked
/// one does not count toward that limit.
///
/// A reassignment that only removes replicas copies nothing, so it could delete the last intact
/// copy unnoticed. If only one replica is to remain, its log is therefore verified first. Two or
/// more remaining replicas are not verified, because they can repair each other.
public sealed interface ReassignmentStage {

    /// The new replicas have not been added yet, because their nodes are receiving other
    /// partitions.
    ///
    /// @param nodes the target nodes that have no replica yet
    record Queued(List<Integer> nodes) implements ReassignmentStage {}

    /// The partition has no leader from which to copy.
    record NoLeader() implements ReassignmentStage {}

    /// A node that is to receive a new replica is down or cannot receive replicas.
    record TargetUnavailable(int nodeId) implements ReassignmentStage {}

    /// Available target replicas are not in the ISR yet.
    record CatchingUp(List<Integer> nodes) implements ReassignmentStage {}

    /// Completion would leave too few in-sync replicas, because a replica that stays is
    /// unavailable.
    ///
    /// @param inSync the number of available target replicas in the ISR
    /// @param required the number that completion requires
    record TooFewInSync(int inSync, int required) implements ReassignmentStage {}

    /// The target is a single one of the original replicas. Nothing is copied, so nothing would
    /// detect corruption. That replica therefore verifies its records while the others can still
    /// repair it.
    record Verifying(int nodeId) implements ReassignmentStage {}

    /// The reassignment can complete.
    record Ready() implements ReassignmentStage {}

    /// Returns the stage as far as the metadata shows it. The controller also knows of faulty
    /// replicas, so it may wait longer.
    ///
    /// @param id a partition that is being reassigned
    static ReassignmentStage of(ClusterImage image, TopicIdPartition id) {
        var state = image.topics().partition(id).orElseThrow();
        return of(
                image,
                id,
                state,
                node ->
                        image.brokers()
                                .broker(node)
                                .filter(DecisionContext::isActive)
                                .filter(
                                        broker ->
                                                !state.replicas().contains(node)
                                                        || !broker.failedDirectories()
                                                                .contains(state.directoryOf(node)))
                                .isPresent());
    }

    /// Returns the stage of a reassignment.
    ///
    /// @param isAvailable tests whether a target node is running and can serve the partition
    static ReassignmentStage of(
            ClusterImage image,
            TopicIdPartition id,
            PartitionState state,
            IntPredicate isAvailable) {
        var target = state.targetReplicas();
        var original = state.originalReplicas();
        if (state.addedReplicas().isEmpty()
                && target.size() == original.size()
                && target.containsAll(original)) {
            // At most the order changes.
            return new Ready();
        }
        if (state.leader().isEmpty()) {
            return new NoLeader();
        }
        var missing = target.stream().filter(node -> !state.replicas().contains(node)).toList();
        for (int node : target) {
            var isRejected = missing.contains(node) && !image.brokers().isAssignable(node);
            if (!original.contains(node) && (isRejected || !isAvailable.test(node))) {
                return new TargetUnavailable(node);
            }
        }
        if (!missing.isEmpty()) {
            return new Queued(missing);
        }
        var available = target.stream().filter(isAvailable::test).toList();
        var behind = available.stream().filter(node -> !state.isr().contains(node)).toList();
        if (!behind.isEmpty()) {
            return new CatchingUp(behind);
        }
        int required = requiredInSync(image, id, state);
        if (available.size() < required) {
            return new TooFewInSync(available.size(), required);
        }
        boolean keepsOneOfSeveral =
                target.size() == 1 && original.size() > 1 && original.containsAll(target);
        return keepsOneOfSeveral ? new Verifying(target.getFirst()) : new Ready();
    }

    /// The target must satisfy its own `min.insync.replicas`. It must also not give up an in-sync
    /// replica in favor of one that is down.
    private static int requiredInSync(
            ClusterImage image, TopicIdPartition id, PartitionState state) {
        int targetSize = state.targetReplicas().size();
        int minInsync =
                TopicReplicationConfig.minInsyncReplicas(image.configs(), id.topicId(), targetSize);
        int originalInSync =
                (int) state.originalReplicas().stream().filter(state.isr()::contains).count();
        return Math.max(minInsync, Math.min(originalInSync, targetSize));
    }
}
