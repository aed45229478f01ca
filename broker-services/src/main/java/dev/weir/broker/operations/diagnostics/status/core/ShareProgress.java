// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The part of a group's status that only a share group has. Such a group finishes records in any
/// order, so one offset per partition does not determine its lag. Immutable.
///
/// @param positions lacks the partitions in which the group has not started
/// @param problemCodes the names of the health codes under which the coordinator reports the group
public record ShareProgress(Map<TopicIdPartition, Position> positions, List<String> problemCodes) {

    /// Returns the progress of a group in the partitions in which it has started.
    public static ShareProgress of(ShareGroupSnapshot group, List<String> problemCodes) {
        var positions = new HashMap<TopicIdPartition, Position>();
        for (var each : group.partitions()) {
            if (each.nextOffset() >= 0) {
                positions.put(
                        each.id(),
                        new Position(
                                each.nextOffset(),
                                each.counts().unfinished(),
                                each.failing(),
                                each.totals().discarded()));
            }
        }
        return new ShareProgress(positions, List.copyOf(problemCodes));
    }

    /// The progress in one partition.
    ///
    /// @param nextOffset the first offset that the group has not examined
    /// @param unfinishedRecords the number of unfinished records below that offset
    /// @param failing the unfinished records that keep failing
    /// @param discardedRecords the records given up without a dead letter since the last reset
    public record Position(
            long nextOffset,
            int unfinishedRecords,
            ShareGroupSnapshot.Failing failing,
            long discardedRecords) {

        /// Creates the position of a partition without failing or discarded records.
        public Position(long nextOffset, int unfinishedRecords) {
            this(nextOffset, unfinishedRecords, ShareGroupSnapshot.Failing.NONE, 0);
        }
    }
}
