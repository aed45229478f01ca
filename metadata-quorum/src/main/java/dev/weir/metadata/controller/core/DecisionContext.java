// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.LeaderBalanceConfig;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicLimits;
import dev.weir.metadata.record.PartitionState;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.UUID;

/// The read-only state on which the controller bases a decision: the cluster metadata, and the
/// liveness and health of the brokers. The same sequence of events always yields the same context.
///
/// @param image the pending image: the applied metadata plus everything proposed in this activation
/// @param connectedBrokers the brokers whose current incarnation has an open heartbeat stream
/// @param unfitBrokers the live brokers that should not lead, because they are stalled or their
///   clock is unreliable
/// @param logEnds the log ends reported by the candidates of recovery elections
/// @param faults the replica faults reported by live brokers
/// @param minProducerId the lowest producer id that this activation may assign
record DecisionContext(
        ClusterImage image,
        SortedSet<Integer> connectedBrokers,
        SortedSet<Integer> unfitBrokers,
        ReportedLogEnds logEnds,
        FaultyReplicaTracker faults,
        long minProducerId,
        ControllerSettings settings,
        ConfigValidator configValidator) {

    /// Returns a copy of this context with a different image.
    DecisionContext with(ClusterImage next) {
        return new DecisionContext(
                next,
                connectedBrokers,
                unfitBrokers,
                logEnds,
                faults,
                minProducerId,
                settings,
                configValidator);
    }

    /// Returns the brokers that can receive new replicas: active brokers first. Fenced brokers are
    /// included because a topic created during an outage would otherwise have too few replicas
    /// until an operator raises its replication factor.
    List<BrokerState> usableBrokers() {
        return image.brokers().assignable().stream()
                .sorted(Comparator.comparing(broker -> !isActive(broker)))
                .toList();
    }

    TopicLimits topicLimits() {
        return new TopicLimits(image, settings.maxReplicasPerBroker());
    }

    /// Returns whether a broker is neither fenced nor shutting down.
    static boolean isActive(BrokerState broker) {
        return !broker.isFenced() && !broker.isShuttingDown();
    }

    /// Returns whether a node's replica is unavailable: the node is fenced or unregistered, the log
    /// directory has failed, or the replica is offline or lost.
    boolean isUnavailable(TopicIdPartition id, PartitionState partition, int nodeId) {
        return image.brokers().broker(nodeId).map(BrokerState::isFenced).orElse(true)
                || fault(id, nodeId).filter(ReplicaFault.OFFLINE::equals).isPresent()
                || hasLostLog(id, nodeId)
                || reportsTornTail(id, nodeId)
                || hasFailedDirectory(partition, nodeId);
    }

    /// Returns whether files of the replica's log are missing or corrupt.
    boolean hasLostLog(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.LOST::equals).isPresent();
    }

    /// Returns whether the replica waits for its torn tail to be recorded.
    boolean reportsTornTail(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.TORN_TAIL::equals).isPresent();
    }

    /// Returns whether a running node holds files of the partition that only a salvage can recover.
    boolean needsSalvage(TopicIdPartition id, int nodeId) {
        return connectedBrokers.contains(nodeId)
                && (hasLostLog(id, nodeId)
                        || fault(id, nodeId).filter(ReplicaFault.REFILLING::equals).isPresent());
    }

    private Optional<ReplicaFault> fault(TopicIdPartition id, int nodeId) {
        if (!faults.isReported(id, nodeId)) {
            return Optional.empty();
        }
        return image.brokers()
                .broker(nodeId)
                .flatMap(broker -> faults.faultOf(id, nodeId, broker.incarnation()))
                .filter(fault -> fault != ReplicaFault.SLOW || unfitBrokers.contains(nodeId));
    }

    /// Returns whether the replica has corrupt records that it has not repaired yet.
    boolean isCorrupt(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.DAMAGED::equals).isPresent();
    }

    /// Returns whether the replica's disk is full.
    boolean isFull(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.FULL::equals).isPresent();
    }

    /// Returns whether the replica waits for a disk that is far slower than those of other nodes.
    boolean isSlow(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).filter(ReplicaFault.SLOW::equals).isPresent();
    }

    /// Returns whether the replica's log directory has failed.
    boolean hasFailedDirectory(PartitionState partition, int nodeId) {
        return image.brokers()
                .broker(nodeId)
                .map(b -> b.failedDirectories().contains(partition.directoryOf(nodeId)))
                .orElse(false);
    }

    /// Returns whether a node can serve the partition now: its heartbeat stream is open and its
    /// replica is not unavailable.
    boolean isLive(TopicIdPartition id, PartitionState partition, int nodeId) {
        return connectedBrokers.contains(nodeId) && !isUnavailable(id, partition, nodeId);
    }

    /// Returns whether a live node is a suitable leader: it is not shutting down, unfit, drained or
    /// leaving the cluster, and its replica has no fault and is not in a [FullDiskBackoff].
    boolean isFitToLead(TopicIdPartition id, int nodeId) {
        return fault(id, nodeId).isEmpty() && isFitToLead(nodeId) && !isBackingOff(id, nodeId);
    }

    /// A replica that was full does not replace a leader whose only problem is the same.
    private boolean isBackingOff(TopicIdPartition id, int nodeId) {
        if (!faults.backoff().wasFull(id, nodeId, image)) {
            return false;
        }
        var partition = image.topics().partition(id).orElseThrow();
        int leader = partition.leader().orElse(nodeId);
        return leader != nodeId
                && faults.backoff().wasFull(id, leader, image)
                && (isFull(id, leader) || fault(id, leader).isEmpty())
                && isLive(id, partition, leader)
                && isFitToLead(leader);
    }

    /// Returns whether a live node is a suitable leader for its replicas that have no fault.
    boolean isFitToLead(int nodeId) {
        return !unfitBrokers.contains(nodeId)
                && LeaderBalanceConfig.acceptsLeadership(image, nodeId);
    }

    /// Returns whether a node is in controlled shutdown.
    boolean isStopping(int nodeId) {
        return image.brokers().broker(nodeId).map(BrokerState::isShuttingDown).orElse(false);
    }

    /// Returns the minimum ISR size that the partition needs for `acks=all`.
    int minInsyncReplicas(UUID topicId, PartitionState partition) {
        return TopicReplicationConfig.minInsyncReplicas(
                image.configs(), topicId, partition.replicationFactor());
    }
}
