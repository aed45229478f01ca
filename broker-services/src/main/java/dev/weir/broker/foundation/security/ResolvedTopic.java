// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.UUID;

/// An existing topic on which the caller of a request is authorized to perform the requested
/// operation.
///
/// @param partitionCount the number of partitions when the topic was resolved; it never decreases
public record ResolvedTopic(UUID topicId, String name, int partitionCount) {

    /// Returns the value for a topic that [AccessControl#resolveTopic] returned.
    public static ResolvedTopic of(TopicImage topic) {
        return new ResolvedTopic(topic.topicId(), topic.name(), topic.partitions().size());
    }

    /// Returns the id of one of the topic's partitions.
    ///
    /// @throws ApiException `INVALID_REQUEST` if the number is negative,
    ///   `UNKNOWN_TOPIC_OR_PARTITION` if it is too large
    public TopicIdPartition partition(int partition) {
        if (partition < 0) {
            throw new ApiException(
                    ApiError.badField("partition", "must be 0 or more, not " + partition));
        }
        if (partition >= partitionCount) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UNKNOWN_TOPIC_OR_PARTITION,
                            "topic "
                                    + MessageSanitizer.quote(name)
                                    + " has no partition "
                                    + partition
                                    + "; it has 0 to "
                                    + (partitionCount - 1)));
        }
        return new TopicIdPartition(topicId, partition);
    }
}
