// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.metadata.image.TopicImage;

import java.util.Optional;
import java.util.UUID;

/// What there was of a topic when a group first wanted it. Numbers of partitions only grow, so it
/// tells for ever which partitions are younger than the group's interest.
///
/// @param topicId empty: there was no such topic
/// @param partitions how many it had
public record InitialPartitionCount(Optional<UUID> topicId, int partitions) {

    /// Nothing was there: all that comes is younger.
    static final InitialPartitionCount ABSENT = new InitialPartitionCount(Optional.empty(), 0);

    static InitialPartitionCount of(Optional<TopicImage> topic) {
        return topic.map(
                        found ->
                                new InitialPartitionCount(
                                        Optional.of(found.topicId()), found.partitions().size()))
                .orElse(ABSENT);
    }

    /// Whether a partition was there. A topic that was made again has nothing of the one before.
    boolean includes(UUID id, int partition) {
        return topicId.equals(Optional.of(id)) && partition < partitions;
    }
}
