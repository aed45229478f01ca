// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

import java.util.OptionalLong;

/// An entry of a node's status report for a replica that needs compaction or cannot remove its
/// expired tombstones.
///
/// @param backlogBytes the size of the segments that await compaction
/// @param isBehind whether the backlog keeps growing or compaction has stalled
/// @param blockingBatchOffset the base offset of a batch that compaction cannot rewrite, present
///   only if that batch prevents the removal of expired tombstones; see
///   [dev.weir.log.PartitionLog#blockingBatchOffset]
public record CompactionStatus(
        TopicIdPartition partition,
        long backlogBytes,
        boolean isBehind,
        OptionalLong blockingBatchOffset) {}
