// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// Tells the controller with which replicas of this broker something is wrong: it would count on
/// them as long as the process lives.
///
/// The report is made again when the set changes, until it is taken, and when another controller
/// took over, which forgot it.
final class FaultReports {

    private final int nodeId;
    private final UUID incarnation;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();

    /// What the current controller was told; `null` where it may have heard a report that was not
    /// answered, or was made for another controller.
    private @Nullable SortedMap<TopicIdPartition, ReplicaFault> told = new TreeMap<>();

    private SortedMap<TopicIdPartition, ReplicaFault> reported = new TreeMap<>();
    private long activation = -1;
    private long reportedTo;
    private long number;
    private long nextReportMs;
    private boolean isReporting;

    FaultReports(int nodeId, UUID incarnation) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
    }

    /// What is wrong now.
    void found(SortedMap<TopicIdPartition, ReplicaFault> found) {
        faults = found;
    }

    /// Takes note of a followed image.
    void followed(ClusterImage image) {
        if (image.activation().activationId() != activation) {
            activation = image.activation().activationId();
            // The last reports may have reached it before its activation was followed here.
            told = number == 0 ? new TreeMap<>() : null;
        }
    }

    /// Whether the controller knows all.
    boolean isTold() {
        return !isReporting && faults.equals(told);
    }

    /// @return the report that is to be made now; [#answered] is due
    Optional<ControllerCommand> due(long nowMs) {
        if (isReporting || nowMs < nextReportMs || faults.equals(told)) {
            return Optional.empty();
        }
        isReporting = true;
        reported = faults;
        reportedTo = activation;
        return Optional.of(
                new ControllerCommand.ReportFaultyReplicas(
                        nodeId, incarnation, ++number, reported));
    }

    /// @param isTaken whether the controller has taken it
    /// @param retryMs when to make it again, if not
    void answered(boolean isTaken, long retryMs) {
        isReporting = false;
        nextReportMs = retryMs;
        told = isTaken && reportedTo == activation ? reported : null;
    }
}
