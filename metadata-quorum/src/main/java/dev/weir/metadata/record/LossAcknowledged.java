// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that stores that an operator has accepted a partition's possible loss of
/// records. It changes neither the leader epoch nor the partition epoch. Requires
/// [dev.weir.common.feature.FeatureLevels#RECOVERY_LEVEL].
///
/// @param uncleanEpoch the partition's current [PartitionState#uncleanEpoch]; at least 1
public record LossAcknowledged(UUID topicId, int partition, int uncleanEpoch)
        implements MetadataRecord {

    public LossAcknowledged {
        ArgumentChecks.atLeast(0, partition, "partition");
        ArgumentChecks.atLeast(1, uncleanEpoch, "uncleanEpoch");
    }
}
