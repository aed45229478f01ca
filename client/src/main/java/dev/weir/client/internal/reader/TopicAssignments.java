// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.api.v1.TopicPartitions;
import dev.weir.client.Reader;
import dev.weir.client.TopicPartition;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Tracks the topics for which a [Reader] reads all partitions. When such a topic gains partitions
/// or is re-created, this class computes which partitions the reader must add or remove.
///
/// Not thread-safe: used by the polling thread.
final class TopicAssignments {

    /// How long to wait for a deleted topic to reappear, because topics are often deleted in order
    /// to re-create them.
    private static final long RECREATION_GRACE_NS = TimeUnit.SECONDS.toNanos(5);

    private final Map<String, TopicState> topics = new HashMap<>();

    private static final class TopicState {
        TopicPartitions latest;
        boolean isMissing;
        long missingSinceNs;

        TopicState(TopicPartitions latest) {
            this.latest = latest;
        }
    }

    /// The effect of a metadata update on the assignment.
    ///
    /// @param removed the partitions that no longer exist
    /// @param added the new partitions, to be read from their first record
    record Change(List<TopicPartition> removed, List<TopicPartition> added) {

        static final Change NONE = new Change(List.of(), List.of());
    }

    void add(TopicPartitions topic) {
        topics.put(topic.getTopic(), new TopicState(topic));
    }

    /// Stops tracking a topic and returns its partitions.
    List<TopicPartition> remove(String topic) {
        var state = topics.remove(topic);
        return state == null ? List.of() : partitions(state.latest, 0);
    }

    /// Returns the last known partition count, or 0 if the topic is not assigned as a whole.
    int partitionCount(String topic) {
        var state = topics.get(topic);
        return state == null ? 0 : state.latest.getPartitions();
    }

    /// Applies a reported topic ID and partition count, unless newer metadata is already known.
    Change update(TopicPartitions latest) {
        var state = topics.get(latest.getTopic());
        if (state == null || latest.getMetadataOffset() < state.latest.getMetadataOffset()) {
            return Change.NONE;
        }
        var before = state.latest;
        state.latest = latest;
        state.isMissing = false;
        return before.getTopicId().equals(latest.getTopicId())
                ? new Change(List.of(), partitions(latest, before.getPartitions()))
                : new Change(partitions(before, 0), partitions(latest, 0));
    }

    /// Records that a topic was reported as unknown.
    ///
    /// @return whether the grace period for re-creating it is still running
    boolean shouldAwaitRecreation(String topic, long nowNs) {
        var state = topics.get(topic);
        if (state == null) {
            return false;
        }
        if (!state.isMissing) {
            state.isMissing = true;
            state.missingSinceNs = nowNs;
        }
        return nowNs - state.missingSinceNs < RECREATION_GRACE_NS;
    }

    private static List<TopicPartition> partitions(TopicPartitions topic, int first) {
        var partitions = new ArrayList<TopicPartition>();
        for (int partition = first; partition < topic.getPartitions(); partition++) {
            partitions.add(new TopicPartition(topic.getTopic(), partition));
        }
        return partitions;
    }
}
