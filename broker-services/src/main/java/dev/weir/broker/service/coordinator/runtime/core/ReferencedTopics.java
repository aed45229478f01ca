// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/// Lets a coordinator check cheaply whether a metadata change has deleted a topic that its groups
/// or transactions use. If it has, the coordinator must visit every group or transactional id to
/// remove its references to that topic. Otherwise it can skip that scan.
///
/// An instance belongs to one partition of the coordinator's internal topic, such as
/// `__consumer_offsets`. It collects the ids of all topics that the groups or transactions stored
/// there have used since the partition was loaded.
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
