// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogTombstone;

import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/// The part of a [ClusterImage] that holds all topics, indexed by id and by name. Immutable.
///
/// @param byId the topics, sorted by id
/// @param idByName the topic ids, sorted by name
/// @param partitionCount the total number of partitions in all topics
/// @param reassigning the partitions that have target replicas
/// @param degraded the partitions for which [PartitionState#isDegraded] holds
/// @param tombstones the objects of tiered storage that await deletion, by topic id
public record TopicsImage(
        PSortedMap<UUID, TopicImage> byId,
        PSortedMap<String, UUID> idByName,
        int partitionCount,
        PSortedSet<TopicIdPartition> reassigning,
        PSortedSet<TopicIdPartition> degraded,
        TopicCounts counts,
        PSortedMap<UUID, RemoteLogTombstone> tombstones) {

    /// The image without topics.
    public static final TopicsImage EMPTY =
            new TopicsImage(
                    TreePMap.empty(),
                    TreePMap.empty(),
                    0,
                    TreePSet.empty(),
                    TreePSet.empty(),
                    TopicCounts.EMPTY,
                    TreePMap.empty());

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
        var topic = byId.get(partition.topicId());
        int index = partition.partition();
        return topic == null || index < 0 || index >= topic.partitions().size()
                ? Optional.empty()
                : Optional.of(topic.partitions().get(index));
    }

    /// Returns all topics, sorted by id.
    public Collection<TopicImage> all() {
        return byId.values();
    }

    /// Returns the partitions without a leader, in their natural order. Visits the degraded
    /// partitions, unless the totals show that there is none.
    public List<TopicIdPartition> leaderless() {
        return counts.leaders().total() == partitionCount
                ? List.of()
                : degraded.stream()
                        .filter(id -> partition(id).orElseThrow().leader().isEmpty())
                        .toList();
    }

    /// Returns the partitions whose state passes `filter`, in their natural order. Visits every
    /// partition of the cluster.
    public List<TopicIdPartition> findPartitions(Predicate<PartitionState> filter) {
        var found = new ArrayList<TopicIdPartition>();
        for (var topic : all()) {
            int index = 0;
            for (var state : topic.partitions()) {
                if (filter.test(state)) {
                    found.add(new TopicIdPartition(topic.topicId(), index));
                }
                index++;
            }
        }
        return found;
    }
}
