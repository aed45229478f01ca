// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/// Tracks the topics that the state in one coordinator partition has referred to since it was
/// loaded. After a metadata change, the coordinator needs to revisit its idle groups or
/// transactional ids only if one of these topics was deleted.
///
/// Not thread-safe.
public final class ReferencedTopics {
    private final Set<UUID> topicIds = new HashSet<>();

    /// Adds the topic of a partition.
    public void add(TopicIdPartition partition) {
        topicIds.add(partition.topicId());
    }

    /// Removes the topics that `image` lacks, and returns whether there were any.
    public boolean removeDeleted(ClusterImage image) {
        return topicIds.removeIf(id -> image.topics().topic(id).isEmpty());
    }
}
