// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;

import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

import java.util.Collection;
import java.util.Optional;
import java.util.UUID;

/// The part of a [ClusterImage] that holds all topics, indexed by id and by name. Immutable.
///
/// @param byId the topics, sorted by id
/// @param idByName the topic ids, sorted by name
/// @param partitionCount the total number of partitions in all topics
/// @param reassigning the partitions that have target replicas
public record TopicsImage(
        PSortedMap<UUID, TopicImage> byId,
        PSortedMap<String, UUID> idByName,
        int partitionCount,
        PSortedSet<TopicIdPartition> reassigning) {

    /// The image without topics.
    public static final TopicsImage EMPTY =
            new TopicsImage(TreePMap.empty(), TreePMap.empty(), 0, TreePSet.empty());

    /// Returns the topic with this id, if it exists.
    public Optional<TopicImage> topic(UUID topicId) {
        return Optional.ofNullable(byId.get(topicId));
    }

    /// Returns the topic with this name, if it exists.
    public Optional<TopicImage> topic(String name) {
        return Optional.ofNullable(idByName.get(name)).flatMap(this::topic);
    }

    /// Returns the state of a partition, or empty if the topic or partition does not exist.
    public Optional<PartitionState> partition(TopicIdPartition partition) {
        return topic(partition.topicId())
                .filter(topic -> partition.partition() >= 0)
                .filter(topic -> partition.partition() < topic.partitions().size())
                .map(topic -> topic.partitions().get(partition.partition()));
    }

    /// Returns all topics, sorted by id.
    public Collection<TopicImage> all() {
        return byId.values();
    }
}
