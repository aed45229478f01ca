// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;

import java.util.UUID;

/// A metadata record that creates a topic. [PartitionCreated] records for its partitions follow in
/// the same batch, starting at index 0.
///
/// @param topicId a random id that is never reused
/// @param owner pays for the topic's replicas; [ResourceOwner#UNKNOWN] if the stored record names
///   none
public record TopicCreated(UUID topicId, String name, ResourceOwner owner)
        implements MetadataRecord {

    /// Rejects names that [TopicNameValidator] does not accept.
    public TopicCreated {
        var error = TopicNameValidator.validate(name);
        if (error.isPresent()) {
            throw new IllegalArgumentException(error.get());
        }
    }

    /// Creates the record of a topic without a known owner.
    public TopicCreated(UUID topicId, String name) {
        this(topicId, name, ResourceOwner.UNKNOWN);
    }
}
