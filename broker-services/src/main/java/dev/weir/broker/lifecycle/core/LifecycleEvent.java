// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.ReplicaEffect;

import java.util.SortedMap;
import java.util.UUID;

/// What a broker's life reacts to.
public sealed interface LifecycleEvent {

    /// The process is up, its directory open. Once, before any other event.
    record Started() implements LifecycleEvent {}

    /// A [LifecycleEffect.CallController] ended. May be late, or never come.
    record CallCompleted(long callId, CommandOutcome outcome) implements LifecycleEvent {}

    /// The replicas are what this image says. Images come in order; some are left out.
    record ImageApplied(ClusterImage image) implements LifecycleEvent {}

    /// What [LifecycleEffect.ReadLogEnds] asked for; replicas that cannot be read are missing.
    record LogEndsRead(SortedMap<TopicIdPartition, LogEnd> ends) implements LifecycleEvent {}

    /// A leader wants another ISR. [LifecycleEffect.CompleteIsrProposal] is due.
    record IsrProposed(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal)
            implements LifecycleEvent {}

    /// A leader proves durability after a change to `fsync`. The image answers.
    record FsyncCovered(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation)
            implements LifecycleEvent {}

    /// A follower keeps committed records that the leader of an epoch lacks. The image answers.
    record LeaderLacksRecords(TopicIdPartition partition, int leaderEpoch)
            implements LifecycleEvent {}

    /// The replicas with which something is wrong though the directory works, all of them. When
    /// they change.
    record FaultyReplicas(SortedMap<TopicIdPartition, ReplicaFault> faults)
            implements LifecycleEvent {}

    /// A data directory failed.
    record DirectoryFailed(UUID directoryId) implements LifecycleEvent {}

    /// The process is about to end. [LifecycleEffect.LeadersMoved] is due.
    ///
    /// @param timeoutMs how long leaders may take to move
    record ShutdownRequested(long timeoutMs) implements LifecycleEvent {}

    /// Time passed; a few times a heartbeat.
    record Tick() implements LifecycleEvent {}
}
