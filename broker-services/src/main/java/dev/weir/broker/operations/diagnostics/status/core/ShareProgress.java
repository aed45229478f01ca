// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Map;

/// The part of a group's status that only a share group has. Such a group finishes records in any
/// order, so one offset per partition does not determine its lag. Immutable.
///
/// @param positions lacks the partitions in which the group has not started
/// @param problemCodes the names of the health codes under which the coordinator reports the group
public record ShareProgress(Map<TopicIdPartition, Position> positions, List<String> problemCodes) {

    /// The progress in one partition.
    ///
    /// @param nextOffset the first offset that the group has not examined
    /// @param unfinishedRecords the number of unfinished records below that offset
    public record Position(long nextOffset, int unfinishedRecords) {}
}
