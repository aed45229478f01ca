// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

import java.util.OptionalLong;

/// Describes, for status reports, a replica that is due for compaction, or cannot remove its
/// expired tombstones.
///
/// @param backlogBytes the size of the segments that the replica has to compact
/// @param isBehind whether that backlog keeps growing or has stalled
/// @param blockingBatchOffset the base offset of a batch that compaction cannot rewrite, if that
///   batch prevents the removal of expired tombstones; see
///   [dev.weir.log.PartitionLog#blockingBatchOffset]
public record CompactionStatus(
        TopicIdPartition partition,
        long backlogBytes,
        boolean isBehind,
        OptionalLong blockingBatchOffset) {}
