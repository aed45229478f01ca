// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.core.PartitionConfig;

import java.util.Optional;

/// A metadata change that affects one partition replica on this node: it is either assigned (or
/// updated) or removed.
public sealed interface ReplicaAssignmentChange {

    /// Returns the partition that changed.
    TopicIdPartition id();

    /// The partition is newly assigned to this node, or its metadata changed. Applying this change
    /// is idempotent.
    record Assigned(
            TopicIdPartition id,
            PartitionAssignment assignment,
            PartitionConfig config,
            LogConfig logConfig)
            implements ReplicaAssignmentChange {}

    /// The partition is no longer assigned to this node, because its topic was deleted or it was
    /// reassigned. Its files are renamed immediately and deleted in the background.
    ///
    /// @param successor the partition's state without this replica, from which pending requests
    ///   learn the leader; empty if the topic was deleted
    record Removed(TopicIdPartition id, Optional<PartitionAssignment> successor)
            implements ReplicaAssignmentChange {
        /// Creates the change for a partition whose topic was deleted.
        public Removed(TopicIdPartition id) {
            this(id, Optional.empty());
        }
    }
}
