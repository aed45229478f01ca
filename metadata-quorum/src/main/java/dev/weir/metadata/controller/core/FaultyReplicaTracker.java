// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFaultyReplicas;
import dev.weir.metadata.image.ClusterImage;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tracks the replicas that brokers have reported as faulty, for example offline, corrupt or on a
/// full disk.
///
/// The reports are kept in memory only, and brokers resend them to a new controller. Only each
/// broker's latest report is kept, so the size is bounded by the number of replicas. Owned by the
/// controller.
final class FaultyReplicaTracker {

    private record Report(
            UUID incarnation, long number, SortedMap<TopicIdPartition, ReplicaFault> faults) {

        boolean isNewerThan(Report other) {
            return !incarnation.equals(other.incarnation) || number > other.number;
        }
    }

    private final TreeMap<Integer, Report> byNode = new TreeMap<>();

    private final FullDiskBackoff backoff = new FullDiskBackoff();

    /// Stores a report from the broker's registered process, unless a newer one is already stored.
    ///
    /// @return whether the known faults may have changed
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

    /// Returns the fault that the given incarnation of the node reported for its replica, if any.
    Optional<ReplicaFault> faultOf(TopicIdPartition partition, int nodeId, UUID incarnation) {
        var report = byNode.get(nodeId);
        return report != null && report.incarnation().equals(incarnation)
                ? Optional.ofNullable(report.faults().get(partition))
                : Optional.empty();
    }

    FullDiskBackoff backoff() {
        return backoff;
    }

    /// Advances the monotonic time, and returns the partitions whose [FullDiskBackoff] has ended.
    List<TopicIdPartition> tick(ClusterImage image, long nowMs) {
        var ended = backoff.tick(image, nowMs);
        if (!ended.isEmpty()) {
            byNode.values()
                    .forEach(each -> backoff.onReport(each.incarnation(), each.faults(), image));
        }
        return ended;
    }

    /// Returns the partitions in any stored report.
    SortedSet<TopicIdPartition> partitions() {
        var partitions = new TreeSet<TopicIdPartition>();
        byNode.values().forEach(report -> partitions.addAll(report.faults().keySet()));
        return partitions;
    }

    /// Returns whether any stored report of the node has a fault of the partition.
    boolean isReported(TopicIdPartition partition, int nodeId) {
        var report = byNode.get(nodeId);
        return report != null && report.faults().containsKey(partition);
    }

    /// Returns the number of faults in the stored reports.
    long count() {
        long count = 0;
        for (var report : byNode.values()) {
            count += report.faults().size();
        }
        return count;
    }

    void clear() {
        byNode.clear();
        backoff.clear();
    }
}
