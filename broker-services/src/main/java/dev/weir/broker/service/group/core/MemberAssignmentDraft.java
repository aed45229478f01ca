// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// The working state of one group member while a target assignment is computed: its subscribed
/// topics, its current partitions, and the partitions chosen for it so far.
final class MemberAssignmentDraft implements Comparable<MemberAssignmentDraft> {

    final String memberId;
    final String rack;
    final List<TopicImage> topics;
    final SortedSet<TopicIdPartition> current;
    final SortedSet<TopicIdPartition> target = new TreeSet<>();

    /// @param topics the topics that the member subscribes to
    /// @param current the partitions currently assigned to the member
    MemberAssignmentDraft(
            String memberId,
            String rack,
            List<TopicImage> topics,
            SortedSet<TopicIdPartition> current) {
        this.memberId = memberId;
        this.rack = rack;
        this.topics = topics;
        this.current = current;
    }

    int load() {
        return target.size();
    }

    /// Orders by load, lowest first, and then by member id so that the order is deterministic.
    @Override
    public int compareTo(MemberAssignmentDraft other) {
        int byLoad = Integer.compare(load(), other.load());
        return byLoad != 0 ? byLoad : memberId.compareTo(other.memberId);
    }
}
