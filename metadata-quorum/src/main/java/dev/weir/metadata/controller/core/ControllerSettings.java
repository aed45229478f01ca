// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

/// The controller's times and limits.
///
/// @param sessionTimeoutMs a broker silent for longer is fenced
/// @param tickMs how often [ControllerEvent.Tick] is due; a later one is the controller's own pause
/// @param reactivateDelayMs wait between a renounced activation and the next
/// @param maxInFlightBatches proposals whose outcome is open
/// @param maxInFlightBytes their bytes
/// @param maxWaitingCommands commands that wait for the activation or for room in flight
/// @param defaultPartitions partition count of a topic that names none
/// @param maxPartitionsPerBatch partitions that one command may create
/// @param maxReplicasPerBroker replicas that one broker may hold
public record ControllerSettings(
        long sessionTimeoutMs,
        long tickMs,
        long reactivateDelayMs,
        int maxInFlightBatches,
        int maxInFlightBytes,
        int maxWaitingCommands,
        int defaultPartitions,
        int maxPartitionsPerBatch,
        int maxReplicasPerBroker) {

    /// What we ship.
    public static final ControllerSettings DEFAULT =
            new ControllerSettings(2_000, 250, 50, 512, 16 << 20, 1_024, 1, 2_000, 10_000);
}
