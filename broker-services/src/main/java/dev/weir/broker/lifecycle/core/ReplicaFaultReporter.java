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
final class ReplicaFaultReporter {

    private final int nodeId;
    private final UUID incarnation;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();

    /// What the current controller was told; `null` where it may have heard a report that was not
    /// answered, or was made for another controller.
    private @Nullable SortedMap<TopicIdPartition, ReplicaFault> acknowledged = new TreeMap<>();

    private SortedMap<TopicIdPartition, ReplicaFault> inFlight = new TreeMap<>();
    private long activationId = -1;
    private long reportedActivationId;
    private long sequence;
    private long nextReportMs;
    private boolean isReporting;

    ReplicaFaultReporter(int nodeId, UUID incarnation) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
    }

    /// What is wrong now.
    void setFaults(SortedMap<TopicIdPartition, ReplicaFault> current) {
        faults = current;
    }

    /// Takes note of a followed image.
    void onImageApplied(ClusterImage image) {
        if (image.activation().activationId() != activationId) {
            activationId = image.activation().activationId();
            // The last reports may have reached it before its activation was followed here.
            acknowledged = sequence == 0 ? new TreeMap<>() : null;
        }
    }

    /// Whether the controller knows all.
    boolean isUpToDate() {
        return !isReporting && faults.equals(acknowledged);
    }

    /// @return the report that is to be made now; [#onResponse] is due
    Optional<ControllerCommand> pollReport(long nowMs) {
        if (isReporting || nowMs < nextReportMs || faults.equals(acknowledged)) {
            return Optional.empty();
        }
        isReporting = true;
        inFlight = faults;
        reportedActivationId = activationId;
        return Optional.of(
                new ControllerCommand.ReportFaultyReplicas(
                        nodeId, incarnation, ++sequence, inFlight));
    }

    /// @param isAccepted whether the controller has taken it
    /// @param retryAtMs when to make it again, if not
    void onResponse(boolean isAccepted, long retryAtMs) {
        isReporting = false;
        nextReportMs = retryAtMs;
        acknowledged = isAccepted && reportedActivationId == activationId ? inFlight : null;
    }
}
