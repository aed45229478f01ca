// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.TopicPartitions;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Topics that a reader reads whole, and which partitions that means now. The reader's own.
final class TopicAssignments {

    /// How long a topic that is gone is waited for: who deletes one often makes it again.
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

    /// What is different from before.
    ///
    /// @param removed nobody serves these any more
    /// @param added to be read from their first record
    record Change(List<TopicPartition> removed, List<TopicPartition> added) {

        static final Change NONE = new Change(List.of(), List.of());
    }

    void add(TopicPartitions topic) {
        topics.put(topic.getTopic(), new TopicState(topic));
    }

    /// @return the partitions that it had
    List<TopicPartition> remove(String topic) {
        var state = topics.remove(topic);
        return state == null ? List.of() : partitions(state.latest, 0);
    }

    /// How many partitions a topic is taken to have; 0: it is not read whole.
    int partitionCount(String topic) {
        var state = topics.get(topic);
        return state == null ? 0 : state.latest.getPartitions();
    }

    /// Somebody says how many partitions a topic has.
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

    /// Nobody knows a topic.
    ///
    /// @return whether to wait for it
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
