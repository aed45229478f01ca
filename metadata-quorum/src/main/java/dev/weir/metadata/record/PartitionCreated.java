// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that adds a partition to a topic.
///
/// @param partition the partition index, which must equal the topic's current partition count
/// @param state the replica assignment and initial leader
public record PartitionCreated(UUID topicId, int partition, PartitionState state)
        implements MetadataRecord {

    public PartitionCreated {
        ArgumentChecks.atLeast(0, partition, "partition");
    }
}
