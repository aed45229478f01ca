// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;

/// The order in which partitions get the throttled bandwidth for replicas outside the ISR, most
/// urgent first. A partition gets no bandwidth while a partition of a higher priority is waiting.
public enum CatchUpPriority {
    /// The ISR is too small for `acks=all`, so the partition rejects writes.
    BELOW_MIN_ISR,
    /// The ISR is smaller than the replication factor.
    UNDER_REPLICATED,
    /// The partition is fully replicated, and a reassignment is adding a replica.
    REASSIGNMENT;

    /// Returns the priority of a partition's replicas that are outside the ISR.
    public static CatchUpPriority of(PartitionAssignment assignment, PartitionConfig config) {
        int inSync = assignment.isr().size();
        if (inSync >= assignment.replicationFactor()) {
            return REASSIGNMENT;
        }
        return inSync < config.minInsyncReplicas() ? BELOW_MIN_ISR : UNDER_REPLICATED;
    }
}
