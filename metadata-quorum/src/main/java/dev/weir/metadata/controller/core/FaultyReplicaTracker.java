// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFaultyReplicas;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// Replicas with which live nodes said that something is wrong, by node.
///
/// Kept in memory only: a new controller hears them again. Owned by the controller; bounded by the
/// replicas of the nodes, of each of which only the newest report is kept.
final class FaultyReplicaTracker {

    private record Report(
            UUID incarnation, long number, SortedMap<TopicIdPartition, ReplicaFault> faults) {

        boolean isNewerThan(Report other) {
            return !incarnation.equals(other.incarnation) || number > other.number;
        }
    }

    private final TreeMap<Integer, Report> byNode = new TreeMap<>();

    /// Keeps a report of the process that is registered.
    ///
    /// @return whether it says something new
    boolean put(ReportFaultyReplicas report) {
        var next =
                new Report(report.incarnation(), report.number(), new TreeMap<>(report.faults()));
        var last = byNode.get(report.nodeId());
        if (last != null && !next.isNewerThan(last)) {
            return false;
        }
        byNode.put(report.nodeId(), next);
        return last == null
                ? !next.faults().isEmpty()
                : !last.incarnation().equals(next.incarnation())
                        || !last.faults().equals(next.faults());
    }

    /// What the node's current process said of its replica.
    Optional<ReplicaFault> faultOf(TopicIdPartition partition, int nodeId, UUID incarnation) {
        var report = byNode.get(nodeId);
        return report != null && report.incarnation().equals(incarnation)
                ? Optional.ofNullable(report.faults().get(partition))
                : Optional.empty();
    }

    void clear() {
        byNode.clear();
    }
}
