// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.ReplicaEffect;

import java.util.SortedMap;
import java.util.UUID;

/// An input to the [BrokerLifecycle] state machine, such as a controller response, a new metadata
/// image or a timer tick.
public sealed interface LifecycleEvent {

    /// The process has started and opened its data directory. Sent once, before any other event.
    record Started() implements LifecycleEvent {}

    /// A [LifecycleEffect.CallController] call has completed. This event may be late or never
    /// arrive.
    record CallCompleted(long callId, CommandOutcome outcome) implements LifecycleEvent {}

    /// An image has been applied to the replicas. Images arrive in order, but some may be skipped.
    record ImageApplied(ClusterImage image) implements LifecycleEvent {}

    /// The result of [LifecycleEffect.ReadLogEnds]. Replicas that cannot be read are omitted.
    record LogEndsRead(SortedMap<TopicIdPartition, LogEnd> ends) implements LifecycleEvent {}

    /// A leader proposes an ISR change. The outcome is reported with
    /// [LifecycleEffect.CompleteIsrProposal].
    record IsrProposed(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal)
            implements LifecycleEvent {}

    /// A leader confirms that its records are durable after a change to `fsync`. The result appears
    /// in a later image.
    record FsyncCovered(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation)
            implements LifecycleEvent {}

    /// A follower has records that the leader of `leaderEpoch` lacks. The result appears in a later
    /// image.
    record LeaderLacksRecords(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report)
            implements LifecycleEvent {}

    /// The complete set of faulty replicas in working directories. Sent whenever it changes.
    record FaultyReplicas(SortedMap<TopicIdPartition, ReplicaFault> faults)
            implements LifecycleEvent {}

    /// A data directory failed.
    record DirectoryFailed(UUID directoryId) implements LifecycleEvent {}

    /// A controlled shutdown was requested. It ends with [LifecycleEffect.LeadersMoved].
    ///
    /// @param timeoutMs how long to wait for leaderships to move
    record ShutdownRequested(long timeoutMs) implements LifecycleEvent {}

    /// A timer tick that drives heartbeats, retries and timeouts.
    record Tick() implements LifecycleEvent {}
}
