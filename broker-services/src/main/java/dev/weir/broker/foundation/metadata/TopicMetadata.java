// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A topic on which the caller of a request is authorized, with its partitions at one metadata
/// offset. Immutable.
///
/// @param partitions the topic's partitions, indexed by partition number
public record TopicMetadata(UUID topicId, String name, List<PartitionState> partitions) {

    /// Wraps a topic without copying its partitions.
    public static TopicMetadata of(TopicImage topic) {
        return new TopicMetadata(topic.topicId(), topic.name(), topic.partitions());
    }

    public boolean isInternal() {
        return TopicNameValidator.isInternal(name);
    }

    public int replicationFactor() {
        return partitions.isEmpty() ? 1 : partitions.getFirst().replicationFactor();
    }

    /// Returns the state of a partition, or empty if the number is out of range.
    public Optional<PartitionState> partition(int number) {
        return number >= 0 && number < partitions.size()
                ? Optional.of(partitions.get(number))
                : Optional.empty();
    }
}
