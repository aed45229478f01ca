// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.metrics.ReplicationLinkMeters;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.core.ReplicationLane;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// What all streams of a node share.
///
/// @param clusterId of the cluster
/// @param nodeId this node
/// @param incarnation this process
/// @param inbox takes what comes
/// @param budgets bytes of pushes that have come and are not written yet, for each lane
/// @param meters counts
/// @param writabilityWaiters those who wait until they may push, by peer
/// @param idleTimeouts decides when a silent stream is closed
/// @param closed set once the node stops: nobody is told of ends any more
record LinkContext(
        UUID clusterId,
        int nodeId,
        UUID incarnation,
        ReplicaInbox inbox,
        Map<ReplicationLane, MemoryBudget> budgets,
        ReplicationLinkMeters meters,
        Map<ReplicationStream.Peer, WritabilityWaiters> writabilityWaiters,
        LinkIdleTimeouts idleTimeouts,
        AtomicBoolean closed) {

    LinkContext(
            NodeIdentity self,
            ReplicaInbox inbox,
            Map<ReplicationLane, MemoryBudget> budgets,
            ReplicationLinkMeters meters) {
        this(
                self.clusterId(),
                self.nodeId(),
                self.incarnation(),
                inbox,
                budgets,
                meters,
                new ConcurrentHashMap<>(),
                new LinkIdleTimeouts(
                        PauseDetector.instance()::timeoutExtensionMs,
                        PauseDetector.instance()::runningMs),
                new AtomicBoolean());
    }

    WritabilityWaiters waiters(ReplicationStream.Peer peer) {
        return writabilityWaiters.computeIfAbsent(peer, _ -> new WritabilityWaiters());
    }

    MemoryBudget budget(ReplicationLane lane) {
        var budget = budgets.get(lane);
        if (budget == null) {
            throw new IllegalStateException("no budget for " + lane);
        }
        return budget;
    }

    boolean isClosed() {
        return closed.get();
    }
}
