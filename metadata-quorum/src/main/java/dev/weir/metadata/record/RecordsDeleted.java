// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.common.ArgumentChecks;

import java.util.UUID;

/// Somebody had records of a partition deleted. It leaves epochs alone, and applies only if it is
/// [beyond][DeletionBoundary#isBeyond] what was deleted before.
///
/// @param topicId the topic's id
/// @param partition index within the topic
/// @param deleted all that is deleted from now on
public record RecordsDeleted(UUID topicId, int partition, DeletionBoundary deleted)
        implements MetadataRecord {

    /// Refuses a negative index.
    public RecordsDeleted {
        ArgumentChecks.atLeast(0, partition, "partition");
    }
}
