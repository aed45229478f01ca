// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.DiskAdmission;
import dev.weir.replica.Partition;
import dev.weir.replica.ReplicaSalvage;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Looks up the partition replicas hosted on this node, and keeps them in line with the cluster
/// metadata.
///
/// Lookups are thread-safe and lock-free. [#apply] must be called by one thread at a time, the one
/// that applies metadata.
public interface PartitionRegistry {

    /// Returns this node's replica of a partition, or empty if it has none.
    Optional<Partition> find(TopicIdPartition id);

    /// Returns all replicas on this node, in no particular order.
    Collection<Partition> all();

    /// Returns the replicas that are not idle, in no particular order. They include every replica
    /// that has a fault, has unflushed records, leads with uncommitted records, is ahead of its
    /// leader, or has processed an event within the last nine seconds. Periodic tasks must use this
    /// method instead of [#all].
    default Collection<Partition> active() {
        return all();
    }

    /// Opens, updates and removes partitions to match the metadata. Opens new partitions in
    /// parallel and blocks until that is done. A partition that cannot be opened is registered as
    /// offline.
    ///
    /// @param metadataOffset the offset of the image that results from the changes
    /// @param changes at most one change per partition, in any order
    void apply(long metadataOffset, List<ReplicaAssignmentChange> changes);

    /// Registers an action that runs whenever [#apply] has finished with a data directory, on the
    /// thread that did the work. The action must not block. Thread-safe.
    default void addApplyListener(Runnable listener) {}

    /// Returns the salvage steps of a partition, or empty if it is in no usable directory here.
    default Optional<ReplicaSalvage> salvage(TopicIdPartition id) {
        return Optional.empty();
    }

    /// Records that a directory had an I/O error in an earlier run, which it could not record then.
    /// Must be called before the first [#apply]. Blocks on the disk; durable on return.
    default void markUnverified(UUID directoryId) {
        throw new UnsupportedOperationException(
                "this partition registry is not backed by a data directory");
    }

    /// Sets the rule for the last free space of a data directory. Ignores an unknown directory.
    /// Thread-safe.
    default void setAdmission(UUID directoryId, DiskAdmission admission) {}

    /// Returns [dev.weir.log.disk.Disk#grownBytes] of a data directory, or 0 if it is unknown.
    /// Thread-safe; does not block.
    default long grownBytes(UUID directoryId) {
        return 0;
    }
}
