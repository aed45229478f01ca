// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// The controller's timeouts and limits.
///
/// The limits on batches in flight must stay far below the number of pending requests that Ratis
/// accepts. Otherwise Ratis could reject one proposal for lack of capacity, and still commit a
/// later one that depends on it.
///
/// @param sessionTimeoutMs the time without a heartbeat after which a broker is fenced
/// @param tickMs the interval of [ControllerEvent.Tick]; a late tick indicates that the controller
///   itself was paused
/// @param reactivateDelayMs the delay between an abandoned activation and the next
/// @param maxInFlightBatches the maximum number of batches that are proposed but not yet applied
/// @param maxInFlightBytes the maximum total size of those batches
/// @param maxWaitingCommands the maximum number of commands queued for the activation or for
///   in-flight capacity
/// @param defaultPartitions the partition count of a topic that is created without one
/// @param maxPartitionsPerBatch the maximum number of partitions that one command can create
/// @param maxReplicasPerBroker the maximum number of replicas on a broker whose registration has no
///   limit
/// @param verifiesRemainingReplica whether a reassignment waits in the stage
///   [ReassignmentStage.Verifying]; only the simulator turns this off
public record ControllerSettings(
        long sessionTimeoutMs,
        long tickMs,
        long reactivateDelayMs,
        int maxInFlightBatches,
        int maxInFlightBytes,
        int maxWaitingCommands,
        int defaultPartitions,
        int maxPartitionsPerBatch,
        int maxReplicasPerBroker,
        boolean verifiesRemainingReplica) {

    /// The production defaults.
    public static final ControllerSettings DEFAULT =
            new ControllerSettings(2_000, 250, 50, 512, 16 << 20, 1_024, 1, 100_000, 10_000, true);
}
