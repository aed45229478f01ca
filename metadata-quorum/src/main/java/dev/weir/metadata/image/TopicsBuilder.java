// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogTombstone;

import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/// Builds the next [TopicsImage], and keeps its indexes and totals consistent with the topics.
///
/// The caller validates each change. Not thread-safe.
final class TopicsBuilder {
    private final TopicCounts.Builder counts;
    private PSortedMap<UUID, TopicImage> byId;
    private PSortedMap<String, UUID> idByName;
    private int partitionCount;
    private PSortedSet<TopicIdPartition> reassigning;
    private PSortedSet<TopicIdPartition> degraded;
    private PSortedMap<UUID, RemoteLogTombstone> tombstones;

    /// The topics that are newer than in [#byId], which is updated once per topic.
    private final Map<UUID, TopicImage> changed = new HashMap<>();

    TopicsBuilder(TopicsImage before) {
        counts = new TopicCounts.Builder(before.counts());
        byId = before.byId();
        idByName = before.idByName();
        partitionCount = before.partitionCount();
        reassigning = before.reassigning();
        degraded = before.degraded();
        tombstones = before.tombstones();
    }

    @Nullable TopicImage find(UUID topicId) {
        var topic = changed.get(topicId);
        return topic != null ? topic : byId.get(topicId);
    }

    boolean hasName(String name) {
        return idByName.containsKey(name);
    }

    /// Adds a topic that has no partitions yet.
    void add(TopicImage topic) {
        changed.put(topic.topicId(), topic);
        idByName = idByName.plus(topic.name(), topic.topicId());
    }

    void remove(TopicImage topic) {
        changed.remove(topic.topicId());
        byId = byId.minus(topic.topicId());
        idByName = idByName.minus(topic.name());
        partitionCount -= topic.partitions().size();
        int index = 0;
        for (var state : topic.partitions()) {
            counts.countPartition(topic, state, -1);
            removeFromIndexes(new TopicIdPartition(topic.topicId(), index++), state);
        }
    }

    void appendPartition(TopicImage topic, PartitionState state) {
        changed.put(topic.topicId(), topic.withPartitions(topic.partitions().plus(state)));
        partitionCount++;
        counts.countPartition(topic, state, 1);
        addToIndexes(new TopicIdPartition(topic.topicId(), topic.partitions().size()), state);
    }

    void replacePartition(TopicImage topic, TopicIdPartition id, PartitionState state) {
        var before = topic.partitions().get(id.partition());
        changed.put(
                topic.topicId(),
                topic.withPartitions(topic.partitions().with(id.partition(), state)));
        counts.replacePartition(topic, before, state);
        removeFromIndexes(id, before);
        addToIndexes(id, state);
    }

    void replaceConfigs(TopicImage topic, Map<String, String> before, Map<String, String> after) {
        counts.countConfigs(topic, before, -1);
        counts.countConfigs(topic, after, 1);
    }

    void putTombstone(RemoteLogTombstone tombstone) {
        removeTombstone(tombstone.topicId());
        tombstones = tombstones.plus(tombstone.topicId(), tombstone);
        counts.countTombstone(tombstone, 1);
    }

    /// Returns whether the topic had a tombstone.
    boolean removeTombstone(UUID topicId) {
        var tombstone = tombstones.get(topicId);
        if (tombstone == null) {
            return false;
        }
        tombstones = tombstones.minus(topicId);
        counts.countTombstone(tombstone, -1);
        return true;
    }

    private void addToIndexes(TopicIdPartition id, PartitionState state) {
        if (state.isReassigning()) {
            reassigning = reassigning.plus(id);
        }
        if (state.isDegraded()) {
            degraded = degraded.plus(id);
        }
    }

    private void removeFromIndexes(TopicIdPartition id, PartitionState state) {
        if (state.isReassigning()) {
            reassigning = reassigning.minus(id);
        }
        if (state.isDegraded()) {
            degraded = degraded.minus(id);
        }
    }

    TopicsImage build() {
        return new TopicsImage(
                byId.plusAll(changed),
                idByName,
                partitionCount,
                reassigning,
                degraded,
                counts.build(),
                tombstones);
    }
}
