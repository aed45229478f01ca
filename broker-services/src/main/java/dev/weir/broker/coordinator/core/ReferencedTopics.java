// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/// The topics to which a shard's state has referred since it was loaded. A metadata change concerns
/// idle state only if it deletes one of them.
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
