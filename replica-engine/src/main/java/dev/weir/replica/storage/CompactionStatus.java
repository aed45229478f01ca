// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;

/// An open replica that is due for compaction.
///
/// @param backlogBytes the size of the segments that it has to compact
/// @param isBehind whether that backlog keeps growing or has stalled
public record CompactionStatus(TopicIdPartition partition, long backlogBytes, boolean isBehind) {}
