// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.replica.core.AlterIsrOutcome;

import java.util.SortedSet;
import java.util.UUID;

/// What a broker's life wants done.
public sealed interface LifecycleEffect {

    /// Durably records that a directory had an I/O error in an earlier run, so that its logs are
    /// recovered accordingly. If this fails, the following effects must not be carried out.
    record MarkUnproven(UUID directoryId) implements LifecycleEffect {}

    /// Ask the active controller, wherever it is; [LifecycleEvent.CallCompleted] is due.
    ///
    /// @param timeoutMs how long it may take
    record CallController(long callId, ControllerCommand command, long timeoutMs)
            implements LifecycleEffect {}

    /// The registration counts: from now on follow images at least this new, and no older one.
    /// Whatever the registration reported about the last stop is confirmed.
    record StartApplyingMetadata(long registrationOffset) implements LifecycleEffect {}

    /// Open the heartbeat stream: the replicas are what the registration's image says. Once.
    record OpenSession() implements LifecycleEffect {}

    /// Tell the controller that the process lives.
    record SendHeartbeat() implements LifecycleEffect {}

    /// Read where the logs of these replicas end; [LifecycleEvent.LogEndsRead] is due.
    record ReadLogEnds(SortedSet<TopicIdPartition> partitions) implements LifecycleEffect {}

    /// Tell a leader what became of its proposal.
    record CompleteIsrProposal(
            TopicIdPartition partition, long proposalNumber, AlterIsrOutcome outcome)
            implements LifecycleEffect {}

    /// The cluster counts on this broker, or no longer does.
    record LivenessChanged(boolean isLive) implements LifecycleEffect {}

    /// The start does not get on, and why. For an operator, now and then.
    record LogWaiting(String reason, long sinceMs) implements LifecycleEffect {}

    /// Leaders are elsewhere, as far as they can be: the stop may go on. Once.
    ///
    /// @param remainingLeaderships partitions that nobody else can lead
    record LeadersMoved(int remainingLeaderships) implements LifecycleEffect {}

    /// The process can be no broker of the cluster, now or any longer: it has to end. Once.
    ///
    /// @param reason one line, cause and cure
    record Terminate(String reason) implements LifecycleEffect {}

    /// A running process has this node's id. This process must exit, and its data directory must
    /// not be started again until an operator has decided which of the two is the node. Once.
    ///
    /// @param reason the controller's description of the conflict
    record RejectedAsDuplicate(String reason) implements LifecycleEffect {}
}
