// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.LeaderBalanceConfig;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.UUID;

/// What decisions are made on: the same for equal histories. Deciders change none of it.
///
/// @param image the pending image: applied, plus everything proposed in this activation
/// @param connectedBrokers brokers whose current incarnation has a live heartbeat stream
/// @param unfitBrokers live brokers that should not lead: their work does not get done, or their
///   clock cannot be right
/// @param logEnds log ends that members of a recovery election reported
/// @param faults what live nodes said of their replicas
/// @param settings limits
/// @param configValidator the keys that exist
record DecisionContext(
        ClusterImage image,
        SortedSet<Integer> connectedBrokers,
        SortedSet<Integer> unfitBrokers,
        ReportedLogEnds logEnds,
        FaultyReplicaTracker faults,
        ControllerSettings settings,
        ConfigValidator configValidator) {

    /// This context on another image.
    DecisionContext with(ClusterImage next) {
        return new DecisionContext(
                next, connectedBrokers, unfitBrokers, logEnds, faults, settings, configValidator);
    }

    /// Brokers that may get new replicas: with a directory that works, those that are there first.
    /// Replicas do not move by themselves, so a topic that is made while a broker is away would
    /// have too few of them for good.
    List<BrokerState> usableBrokers() {
        return image.brokers().all().stream()
                .filter(BrokerState::hasUsableDirectory)
                .sorted(Comparator.comparing(broker -> !isActive(broker)))
                .toList();
    }

    /// Whether a broker is neither fenced nor about to stop.
    static boolean isActive(BrokerState broker) {
        return !broker.isFenced() && !broker.isShuttingDown();
    }

    /// Whether a node is out for this partition until something brings it back: fenced, unknown, or
    /// with a failed directory, or with a replica that it cannot use.
    boolean isUnavailable(TopicIdPartition id, PartitionState partition, int nodeId) {
        return image.brokers().broker(nodeId).map(BrokerState::isFenced).orElse(true)
                || fault(id, nodeId).filter(ReplicaFault.OFFLINE::equals).isPresent()
                || hasLostLog(id, nodeId)
                || hasFailedDirectory(partition, nodeId);
    }

    /// Whether files of the replica's log are missing or corrupt.
    boolean hasLostLog(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.LOST::equals).isPresent();
    }

    /// Whether a running node holds files of the partition that only a salvage can use.
    boolean needsSalvage(TopicIdPartition id, int nodeId) {
        return connectedBrokers.contains(nodeId)
                && (hasLostLog(id, nodeId)
                        || fault(id, nodeId).filter(ReplicaFault.REFILLING::equals).isPresent());
    }

    private Optional<ReplicaFault> fault(TopicIdPartition id, int nodeId) {
        return image.brokers()
                .broker(nodeId)
                .flatMap(broker -> faults.faultOf(id, nodeId, broker.incarnation()))
                .filter(fault -> fault != ReplicaFault.SLOW || unfitBrokers.contains(nodeId));
    }

    /// Whether the replica's disk takes no more records.
    boolean isFull(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.FULL::equals).isPresent();
    }

    /// Returns whether the replica waits for a disk that is far slower than those of other nodes.
    boolean isSlow(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.SLOW::equals).isPresent();
    }

    /// Whether the replica's directory failed.
    boolean hasFailedDirectory(PartitionState partition, int nodeId) {
        return image.brokers()
                .broker(nodeId)
                .map(b -> b.failedDirectories().contains(partition.directoryOf(nodeId)))
                .orElse(false);
    }

    /// Whether a node can serve this partition now: not gone, and its stream is up.
    boolean isLive(TopicIdPartition id, PartitionState partition, int nodeId) {
        return connectedBrokers.contains(nodeId) && !isUnavailable(id, partition, nodeId);
    }

    /// Whether a live node should be given leadership: not about to stop, not stuck, not drained,
    /// and nothing is wrong with its replica.
    boolean isFitToLead(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).isEmpty()
                && !unfitBrokers.contains(nodeId)
                && !LeaderBalanceConfig.isDrained(image.configs(), nodeId)
                && image.brokers()
                        .broker(nodeId)
                        .map(broker -> !broker.isShuttingDown())
                        .orElse(false);
    }

    /// Whether a node announced its stop.
    boolean isStopping(int nodeId) {
        return image.brokers().broker(nodeId).map(BrokerState::isShuttingDown).orElse(false);
    }

    /// ISR members that a partition of this topic needs for `acks=all`.
    int minInsyncReplicas(UUID topicId, PartitionState partition) {
        return TopicReplicationConfig.minInsyncReplicas(
                image.configs(), topicId, partition.replicas().size());
    }
}
