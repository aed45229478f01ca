// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.metadata.image.TopicImage;

import java.util.Optional;
import java.util.UUID;

/// The id and partition count that a topic had when a consumer group first subscribed to it. The
/// group uses the count to recognize partitions that were added later, and reads those from their
/// first record.
///
/// @param topicId empty if the topic did not exist
/// @param partitions the partition count at that time
public record InitialPartitionCount(Optional<UUID> topicId, int partitions) {

    /// The value for a topic that did not exist, so all of its partitions count as created later.
    static final InitialPartitionCount ABSENT = new InitialPartitionCount(Optional.empty(), 0);

    static InitialPartitionCount of(Optional<TopicImage> topic) {
        return topic.map(
                        found ->
                                new InitialPartitionCount(
                                        Optional.of(found.topicId()), found.partitions().size()))
                .orElse(ABSENT);
    }

    /// Returns whether the partition existed at that time. No partition of a recreated topic did.
    boolean includes(UUID id, int partition) {
        return topicId.equals(Optional.of(id)) && partition < partitions;
    }
}
