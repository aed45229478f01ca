// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupTime;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.LogBounds;

import java.util.Map;

/// Everything that a consumer group is judged by. Immutable.
///
/// @param group as its coordinator has it
/// @param image the coordinator's newest; partitions of topics that it lacks are left out
/// @param bounds what can be read of the group's partitions, as far as their leaders told
/// @param offsetsRetention how long offsets outlive the last member and the last commit
/// @param now when it is judged, by the coordinator's clocks
public record GroupFacts(
        GroupSnapshot group,
        ClusterImage image,
        Map<TopicIdPartition, LogBounds> bounds,
        EffectiveSetting offsetsRetention,
        GroupTime now) {

    /// Copies.
    public GroupFacts {
        bounds = Map.copyOf(bounds);
    }
}
