// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.validation.ArgumentChecks;

/// A metadata record that allocates a block of producer ids, which are never allocated again.
///
/// @param firstProducerId the first id, inclusive
/// @param count the number of ids; at least 1
public record ProducerIdsAllocated(long firstProducerId, int count) implements MetadataRecord {

    public ProducerIdsAllocated {
        ArgumentChecks.atLeast(0, firstProducerId, "firstProducerId");
        ArgumentChecks.atLeast(1, count, "count");
        Math.addExact(firstProducerId, count);
    }

    /// Returns the end of the block, exclusive.
    public long nextProducerId() {
        return firstProducerId + count;
    }
}
