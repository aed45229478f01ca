// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.model;

import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.common.TopicIdPartition;

import java.util.OptionalInt;

/// Identifies the partition that a request is for, so that the request can be routed to that
/// partition's leader.
///
/// @param errors creates the errors to return if the request fails, using the topic name and
///   partition number
public record RouteTarget(TopicIdPartition partition, PartitionErrors errors) {

    /// Returns the target for a partition of a resolved topic.
    ///
    /// @param requestEpoch the leader epoch in the request, if any
    /// @throws ApiException see [ResolvedTopic#partition]
    public static RouteTarget of(ResolvedTopic topic, int partition, OptionalInt requestEpoch) {
        return new RouteTarget(
                topic.partition(partition),
                new PartitionErrors(topic.name(), partition, requestEpoch));
    }
}
