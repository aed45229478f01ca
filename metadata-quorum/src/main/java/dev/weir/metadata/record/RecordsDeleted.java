// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that deletes a partition's records below an offset, as requested by
/// `DeleteRecords`. It does not change the epochs, and is valid only if it
/// [extends][DeletionBoundary#isBeyond] the previous deletion.
///
/// @param deleted the complete deleted range from now on
public record RecordsDeleted(UUID topicId, int partition, DeletionBoundary deleted)
        implements MetadataRecord {

    public RecordsDeleted {
        ArgumentChecks.atLeast(0, partition, "partition");
    }
}
