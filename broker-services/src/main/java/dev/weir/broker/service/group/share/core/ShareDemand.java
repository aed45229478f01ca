// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.SortedSet;
import java.util.UUID;

/// The records that a session is ready to receive. The sets must not change afterwards.
///
/// @param topics the ids of topics of which every partition is selected
/// @param partitions further selected partitions
/// @param maxRecords from 0, which acquires nothing, to [ShareLimits#MAX_RECORDS]
/// @param maxBytes limits the estimated stored size; the first record may exceed it
/// @param completesBatch whether both limits may be exceeded to reach the end of a stored batch
public record ShareDemand(
        SortedSet<UUID> topics,
        SortedSet<TopicIdPartition> partitions,
        int maxRecords,
        int maxBytes,
        boolean completesBatch) {

    /// The demand of a poll that only acknowledges.
    public static final ShareDemand NONE =
            new ShareDemand(
                    Collections.emptySortedSet(), Collections.emptySortedSet(), 0, 0, false);
}
