// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.SortedSet;
import java.util.TreeSet;

/// Decides when this broker reports its log ends to the controller, which needs them to elect the
/// longest log of a partition that has no complete replica left. [PartitionState#needsLogEnd]
/// selects the partitions.
///
/// The report is repeated after a controller failover, which loses it, when more partitions are
/// marked, and periodically while any remain.
final class LogEndReporter {

    private final int nodeId;
    private TreeSet<TopicIdPartition> partitions = new TreeSet<>();
    private long lastActivationId = -1;
    private long nextReportMs;
    private boolean isReporting;

    LogEndReporter(int nodeId) {
        this.nodeId = nodeId;
    }

    /// Updates the set of partitions to report from a newly applied image.
    void onImageApplied(ClusterImage image) {
        var needed = new TreeSet<TopicIdPartition>();
        for (var id : image.topics().leaderless()) {
            if (image.topics().partition(id).orElseThrow().needsLogEnd(nodeId)) {
                needed.add(id);
            }
        }
        boolean grew = !partitions.containsAll(needed);
        partitions = needed;
        if (grew || image.activation().activationId() != lastActivationId) {
            lastActivationId = image.activation().activationId();
            nextReportMs = 0;
        }
    }

    /// Returns whether no report is pending or in flight.
    boolean isIdle() {
        return partitions.isEmpty() && !isReporting;
    }

    /// Returns the partitions whose log ends must be read and reported now, or an empty set.
    SortedSet<TopicIdPartition> pollDuePartitions(long nowMs) {
        if (isReporting || partitions.isEmpty() || nowMs < nextReportMs) {
            return new TreeSet<>();
        }
        isReporting = true;
        return new TreeSet<>(partitions);
    }

    /// Records that a report has completed or that there was nothing to report.
    ///
    /// @param nextMs the earliest time of the next report
    void onReported(long nextMs) {
        isReporting = false;
        nextReportMs = nextMs;
    }
}
