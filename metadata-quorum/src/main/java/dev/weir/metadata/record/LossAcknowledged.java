// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// The metadata record that is written when an operator accepts that a partition may have lost
/// records in an unclean leader election. It changes neither the leader epoch nor the partition
/// epoch.
///
/// @param uncleanEpoch the leader epoch of the partition's latest unclean election
///   ([PartitionState#uncleanEpoch]); at least 1
public record LossAcknowledged(UUID topicId, int partition, int uncleanEpoch)
        implements MetadataRecord {

    public LossAcknowledged {
        ArgumentChecks.atLeast(0, partition, "partition");
        ArgumentChecks.atLeast(1, uncleanEpoch, "uncleanEpoch");
    }
}
