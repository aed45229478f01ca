// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// An input to the controller's state machine, such as a command, a heartbeat or a change of quorum
/// leadership. Events are delivered one at a time, and those from the metadata log are in log
/// order.
public sealed interface ControllerEvent {

    /// This node has become the quorum leader and has applied all entries of earlier terms. All
    /// open heartbeat streams are reported again after this event.
    ///
    /// @param term the Raft term of the leadership
    /// @param applied the metadata image at that moment
    record BecameLeader(long term, ClusterImage applied) implements ControllerEvent {}

    /// Directly follows [BecameLeader] on a node that checks its metadata for a rollback (ADR
    /// 0045).
    ///
    /// @param voterIds the node ids of the current voters
    /// @param isColdStart whether the metadata has a timeline, and no controller has registered
    ///   this node's process yet
    record Elected(List<Integer> voterIds, boolean isColdStart) implements ControllerEvent {}

    /// An observer has asked this voter for the metadata. Also delivered in standby.
    ///
    /// @param position the latest metadata that the observer has applied, if it knows
    /// @param voterIds the node ids of the current voters
    record ObserverCalled(int nodeId, Optional<TimelinePosition> position, List<Integer> voterIds)
            implements ControllerEvent {}

    /// This node is no longer the quorum leader.
    record LostLeadership() implements ControllerEvent {}

    /// An entry of the metadata log was applied or skipped on this node. Delivered in order for
    /// every entry after the image of the last [BecameLeader].
    ///
    /// @param term the Raft term of the entry
    /// @param index the Raft index of the entry
    record EntryApplied(long term, long index, MetadataBatch batch, ApplyResult result)
            implements ControllerEvent {}

    /// A proposal was rejected or its outcome is unknown. It may still be applied later.
    ///
    /// @param activationId the activation that proposed the batch
    /// @param seq the sequence number of the batch
    /// @param reason a description for logging; never parsed
    record ProposalFailed(long activationId, long seq, String reason) implements ControllerEvent {}

    /// A command has arrived.
    ///
    /// @param commandId identifies the command in the [ControllerEffect.Reply]; unique within the
    ///   process
    record CommandReceived(long commandId, ControllerCommand command) implements ControllerEvent {}

    /// A broker's heartbeat stream has opened: the process is live, and its metadata image contains
    /// its registration.
    record StreamOpened(int nodeId, UUID incarnation) implements ControllerEvent {}

    /// A heartbeat arrived on an open stream.
    record HeartbeatReceived(int nodeId, UUID incarnation, Heartbeat heartbeat)
            implements ControllerEvent {}

    /// Repeats [Heartbeat#writtenPartitions] of a heartbeat that arrived before [BecameLeader].
    record WritesReported(int nodeId, List<TopicIdPartition> partitions)
            implements ControllerEvent {}

    /// A heartbeat stream has closed, for any reason.
    record StreamClosed(int nodeId, UUID incarnation) implements ControllerEvent {}

    /// The result of a [ControllerEffect.Probe].
    ///
    /// @param probeId the id from the effect
    /// @param isRefused whether the connection was refused, which means that no process listens
    ///   there
    record ProbeFinished(long probeId, int nodeId, boolean isRefused) implements ControllerEvent {}

    /// The result of a [ControllerEffect.Identify].
    ///
    /// @param probeId as in the effect
    record IdentifyFinished(long probeId, IdentityProbeResult occupant)
            implements ControllerEvent {}

    /// The periodic timer event, delivered every [ControllerSettings#tickMs] unless the controller
    /// is in standby.
    record Tick() implements ControllerEvent {}
}
