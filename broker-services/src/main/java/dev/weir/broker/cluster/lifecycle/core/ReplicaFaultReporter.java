// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// Reports this broker's faulty replicas to the controller, which would otherwise consider them
/// usable as long as the broker is alive.
///
/// A report is sent when the set changes and is retried until it is accepted. It is sent again
/// after a controller failover, because the new controller does not have it.
final class ReplicaFaultReporter {

    private final int nodeId;
    private final UUID incarnation;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();

    /// The faults that the current controller has acknowledged. Null if unknown, because a report
    /// got no response or was meant for another controller.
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

    /// Sets the current faults.
    void setFaults(SortedMap<TopicIdPartition, ReplicaFault> current) {
        faults = current;
    }

    /// Detects a controller failover in a newly applied image.
    void onImageApplied(ClusterImage image) {
        if (image.activation().activationId() != activationId) {
            activationId = image.activation().activationId();
            // Earlier reports may have reached the new controller before this node saw its
            // activation.
            acknowledged = sequence == 0 ? new TreeMap<>() : null;
        }
    }

    /// Returns whether the controller has acknowledged the current faults.
    boolean isUpToDate() {
        return !isReporting && faults.equals(acknowledged);
    }

    /// Returns the report to send now, if any. The caller must then call [#onResponse].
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

    /// @param isAccepted whether the controller accepted the report
    /// @param retryAtMs the earliest time of the next report
    void onResponse(boolean isAccepted, long retryAtMs) {
        isReporting = false;
        nextReportMs = retryAtMs;
        acknowledged = isAccepted && reportedActivationId == activationId ? inFlight : null;
    }
}
