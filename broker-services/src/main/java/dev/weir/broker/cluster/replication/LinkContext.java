// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.ReplicationLinkMeters;
import dev.weir.replica.core.replication.ReplicationLane;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/// The state and dependencies that all replication streams of a node share.
///
/// @param nodeId this node's id
/// @param incarnation this process's incarnation id
/// @param inbox receives incoming messages
/// @param budgets the memory budget of each lane, for batches that were received and not yet
///   written
/// @param writabilityWaiters the partitions waiting for backpressure to end, by peer
/// @param isFenced whether the controller has fenced a node
/// @param timeoutExtensionMs see [dev.weir.replica.Clocks#timeoutExtensionMs]
/// @param closed set when the node shuts down; ended streams are no longer reported after that
record LinkContext(
        UUID clusterId,
        int nodeId,
        UUID incarnation,
        ReplicaInbox inbox,
        Map<ReplicationLane, MemoryBudget> budgets,
        ReplicationLinkMeters meters,
        Map<ReplicationStream.Peer, WritabilityWaiters> writabilityWaiters,
        IntPredicate isFenced,
        LongSupplier timeoutExtensionMs,
        AtomicBoolean closed) {

    LinkContext(NodeIdentity self, ReplicaInbox inbox, ReplicationTransport.Resources resources) {
        this(
                self.clusterId(),
                self.nodeId(),
                self.incarnation(),
                inbox,
                resources.budgets(),
                resources.meters(),
                new ConcurrentHashMap<>(),
                resources.isFenced(),
                resources.timeoutExtensionMs(),
                new AtomicBoolean());
    }

    WritabilityWaiters waiters(ReplicationStream.Peer peer) {
        return writabilityWaiters.computeIfAbsent(peer, _ -> new WritabilityWaiters());
    }

    MemoryBudget budget(ReplicationLane lane) {
        var budget = budgets.get(lane);
        if (budget == null) {
            throw new IllegalStateException("no memory budget for replication lane " + lane);
        }
        return budget;
    }

    boolean isClosed() {
        return closed.get();
    }
}
