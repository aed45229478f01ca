// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.common.TopicIdPartition;

import java.util.OptionalLong;
import java.util.SortedMap;

/// A share group as one caller may see it. Immutable.
///
/// @param coordinator the id of the coordinator's node
/// @param hasHiddenTopics whether topics were omitted because the caller may not describe them
/// @param deadLetterTopic empty if there is none, or the caller may not describe it
/// @param backlogs lacks the partitions without a position, and those whose leader was not asked or
///   did not respond
public record ShareGroupDetails(
        ShareGroupSnapshot group,
        int coordinator,
        boolean hasHiddenTopics,
        String deadLetterTopic,
        SortedMap<TopicIdPartition, Backlog> backlogs) {

    /// The work that remains in a partition.
    ///
    /// @param endOffset the end of the records that the group's isolation level can read
    /// @param lag the unfinished records plus the retained offsets that the group has not examined
    /// @param oldestTimestampMs the timestamp of the first of these, in milliseconds since the Unix
    ///   epoch; empty if there is none or it could not be read
    public record Backlog(
            long logStartOffset,
            long endOffset,
            int leaderEpoch,
            long lag,
            OptionalLong oldestTimestampMs) {}
}
