// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The partitions that this node has a copy of.
///
/// **Threading:** lookups by any thread, without locks. [#apply] by one thread at a time, the one
/// that follows the metadata.
public interface PartitionRegistry {

    /// The open partition of this id; empty if this node has none.
    Optional<Partition> find(TopicIdPartition id);

    /// All open partitions, in no order.
    Collection<Partition> all();

    /// Makes the directory what the metadata says: opens (in parallel), changes and removes
    /// partitions. Blocks until the new ones are open. A partition that cannot be opened is there,
    /// offline.
    ///
    /// @param metadataOffset of the image that the changes lead to
    /// @param changes in any order, at most one for each partition
    void apply(long metadataOffset, List<ReplicaChange> changes);

    /// Returns the salvage steps of a partition, or empty if it is in no usable directory here.
    default Optional<ReplicaSalvage> salvage(TopicIdPartition id) {
        return Optional.empty();
    }

    /// Records that a directory had an I/O error in an earlier run, which it could not record then.
    /// Must be called before the first [#apply]. Durable on return; waits for the disk.
    default void markUnverified(UUID directoryId) {
        throw new UnsupportedOperationException("these partitions are in no data directory");
    }
}
