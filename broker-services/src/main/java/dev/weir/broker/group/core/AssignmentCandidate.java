// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// A member while partitions are spread.
final class AssignmentCandidate implements Comparable<AssignmentCandidate> {

    final String memberId;
    final String rack;
    final List<TopicImage> topics;
    final SortedSet<TopicIdPartition> current;
    final SortedSet<TopicIdPartition> target = new TreeSet<>();

    /// @param topics that it wants
    /// @param current what it may read now
    AssignmentCandidate(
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

    /// The least loaded first; of equals, by id, so that the order is always the same.
    @Override
    public int compareTo(AssignmentCandidate other) {
        int byLoad = Integer.compare(load(), other.load());
        return byLoad != 0 ? byLoad : memberId.compareTo(other.memberId);
    }
}
