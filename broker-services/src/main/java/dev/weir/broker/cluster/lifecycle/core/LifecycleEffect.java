// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.replica.core.partition.AlterIsrOutcome;

import java.util.SortedSet;
import java.util.UUID;

/// An action that the [BrokerLifecycle] state machine asks its caller to perform, such as calling
/// the controller or sending a heartbeat.
public sealed interface LifecycleEffect {

    /// Durably records that a directory had an I/O error in an earlier run, so that its logs are
    /// recovered accordingly. If this fails, the following effects must not be carried out.
    record MarkUnproven(UUID directoryId) implements LifecycleEffect {}

    /// Sends a command to the active controller. The caller reports the outcome with
    /// [LifecycleEvent.CallCompleted].
    ///
    /// @param timeoutMs the timeout of the call
    record CallController(long callId, ControllerCommand command, long timeoutMs)
            implements LifecycleEffect {}

    /// Starts applying metadata images at or after the offset of the registration, which is now
    /// committed. This also confirms what the registration reported about the previous shutdown.
    record StartApplyingMetadata(long registrationOffset) implements LifecycleEffect {}

    /// Opens the heartbeat stream, now that the replicas have applied the registration's image.
    /// Emitted once.
    record OpenSession() implements LifecycleEffect {}

    /// Sends a heartbeat to the controller.
    record SendHeartbeat() implements LifecycleEffect {}

    /// Reads the log end offsets of these replicas. The caller reports them with
    /// [LifecycleEvent.LogEndsRead].
    record ReadLogEnds(SortedSet<TopicIdPartition> partitions) implements LifecycleEffect {}

    /// Reports the outcome of an ISR change proposal to the partition's leader.
    record CompleteIsrProposal(
            TopicIdPartition partition, long proposalNumber, AlterIsrOutcome outcome)
            implements LifecycleEffect {}

    /// Reports that the broker was unfenced (live) or fenced.
    record LivenessChanged(boolean isLive) implements LifecycleEffect {}

    /// Logs that the broker has been decommissioned and can be switched off.
    record LogDecommissioned() implements LifecycleEffect {}

    /// Logs why the broker is not ready yet. Emitted periodically.
    record LogWaiting(String reason, long sinceMs) implements LifecycleEffect {}

    /// Lets the shutdown proceed, because leaderships have moved as far as possible. Emitted once.
    ///
    /// @param remainingLeaderships the number of partitions that no other node could take over
    record LeadersMoved(int remainingLeaderships) implements LifecycleEffect {}

    /// Ends the process, which cannot be or remain a broker of the cluster. Emitted once.
    ///
    /// @param reason the cause and the remedy, on one line
    record Terminate(String reason) implements LifecycleEffect {}

    /// Reports that a running process has this node's id. This process must exit, and its data
    /// directory must not be started again until an operator has decided which of the two is the
    /// node. Emitted once.
    ///
    /// @param reason the controller's description of the conflict
    record RejectedAsDuplicate(String reason) implements LifecycleEffect {}
}
