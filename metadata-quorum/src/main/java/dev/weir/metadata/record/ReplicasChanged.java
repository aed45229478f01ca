// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that sets, advances or completes the reassignment of a partition.
///
/// Like [PartitionChanged], it holds the complete new state, whose partition epoch must be exactly
/// one more than the current one. The replicas, the ISR and the leader therefore change atomically.
public record ReplicasChanged(UUID topicId, int partition, PartitionState state)
        implements MetadataRecord {

    public ReplicasChanged {
        ArgumentChecks.atLeast(0, partition, "partition");
    }
}
