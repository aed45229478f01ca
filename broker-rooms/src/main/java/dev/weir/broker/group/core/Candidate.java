// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// A member while partitions are spread.
final class Candidate implements Comparable<Candidate> {

    final String memberId;
    final String rack;
    final List<TopicImage> topics;
    final SortedSet<TopicIdPartition> had;
    final SortedSet<TopicIdPartition> gets = new TreeSet<>();

    /// @param topics that it wants
    /// @param had what it may read now
    Candidate(
            String memberId,
            String rack,
            List<TopicImage> topics,
            SortedSet<TopicIdPartition> had) {
        this.memberId = memberId;
        this.rack = rack;
        this.topics = topics;
        this.had = had;
    }

    int load() {
        return gets.size();
    }

    /// The least loaded first; of equals, by id, so that the order is always the same.
    @Override
    public int compareTo(Candidate other) {
        int byLoad = Integer.compare(load(), other.load());
        return byLoad != 0 ? byLoad : memberId.compareTo(other.memberId);
    }
}
