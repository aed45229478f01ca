// SPDX-License-Identifier: Apache-2.0
package dev.weir.common;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.UUID;

/// Identifies a partition by topic ID and partition number. A topic that is deleted and created
/// again under the same name has a different ID (KIP-516). Ordered by topic ID, then by partition.
///
/// @param topicId the random ID that the controller assigned to the topic
/// @param partition the partition number, from 0. The constructor does not check it, because a
///   request may name a partition that does not exist; see [#validated].
public record TopicIdPartition(UUID topicId, int partition)
        implements Comparable<TopicIdPartition> {

    private static final int UUID_CHARS = 36;

    /// Creates an instance from stored or received values, which must name a possible partition.
    ///
    /// @throws IllegalArgumentException if `partition` is negative
    public static TopicIdPartition validated(UUID topicId, int partition) {
        if (partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " < 0");
        }
        return new TopicIdPartition(topicId, partition);
    }

    /// Returns the name of the log directory, `<topic id>-<partition>`. It contains no user input.
    public String directoryName() {
        return topicId + "-" + partition;
    }

    /// Parses a [#directoryName]. Returns empty for any other name.
    public static Optional<TopicIdPartition> ofDirectoryName(String name) {
        if (name.length() <= UUID_CHARS + 1 || name.length() > UUID_CHARS + 11) {
            return Optional.empty();
        }
        try {
            var id =
                    validated(
                            UUID.fromString(name.substring(0, UUID_CHARS)),
                            Integer.parseInt(name.substring(UUID_CHARS + 1)));
            return id.directoryName().equals(name) ? Optional.of(id) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    @Override
    public int compareTo(TopicIdPartition other) {
        int order = topicId.compareTo(other.topicId);
        return order != 0 ? order : Integer.compare(partition, other.partition);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TopicIdPartition id
                && partition == id.partition
                && topicId.equals(id.topicId);
    }

    /// Scatters the partitions of a topic. Consecutive hash codes make the tables of `Set.copyOf`
    /// and `Map.copyOf`, which probe linearly, take thousands of comparisons for each lookup.
    @Override
    public int hashCode() {
        return topicId.hashCode() + partition * 0x9E3779B9;
    }

    @Override
    public String toString() {
        return directoryName();
    }
}
