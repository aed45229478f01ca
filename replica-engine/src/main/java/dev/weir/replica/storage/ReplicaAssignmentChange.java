// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;

import java.util.Optional;
import java.util.stream.Stream;

/// A metadata change that affects one partition replica on this node: it is either assigned (or
/// updated) or removed.
public sealed interface ReplicaAssignmentChange {

    /// Returns the partition that changed.
    TopicIdPartition id();

    /// The partition is newly assigned to this node, or its metadata changed. Applying this change
    /// is idempotent.
    ///
    /// @param mustReportTornTail whether elections rely on this log to be complete, so that it must
    ///   stay closed if it ends in invalid bytes
    record Assigned(
            TopicIdPartition id,
            PartitionAssignment assignment,
            PartitionConfig config,
            LogConfig logConfig,
            boolean mustReportTornTail)
            implements ReplicaAssignmentChange {

        /// Creates the change for a replica that may truncate a torn tail.
        public Assigned(
                TopicIdPartition id,
                PartitionAssignment assignment,
                PartitionConfig config,
                LogConfig logConfig) {
            this(id, assignment, config, logConfig, false);
        }

        /// Returns the mode in which the log is opened.
        ///
        /// @param isUnverified whether the directory had an I/O error or lost its journal
        public RecoveryMode recoveryMode(int nodeId, boolean isUnverified) {
            if (isUnverified) {
                return RecoveryMode.KEEP_VALID_PREFIX;
            }
            if (mustReportTornTail) {
                return RecoveryMode.REJECT_TORN_TAIL;
            }
            // Without fsync, an in-sync replica may not have recorded a real gap yet.
            boolean hasOtherMember =
                    Stream.concat(assignment.isr().stream(), assignment.elr().stream())
                            .anyMatch(node -> node != nodeId);
            return hasOtherMember && config.durability() == Durability.FSYNC
                    ? RecoveryMode.TRUNCATE_AMBIGUOUS_GAP
                    : RecoveryMode.KEEP_ALL;
        }
    }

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
