// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.fetch.LogBounds;

import java.util.Map;
import java.util.Set;

/// A snapshot of a consumer group and of its partitions' offsets, from which [GroupFindings]
/// diagnoses the group. Immutable.
///
/// @param group the group's state on its coordinator
/// @param image the coordinator's latest metadata image; partitions of topics that it lacks are
///   ignored
/// @param bounds the readable offset range of each partition whose leader responded
/// @param fullyRead the partitions whose lag consists only of transaction markers and aborted
///   records
/// @param offsetsRetention how long offsets are retained after the last member has left and the
///   last commit was made
/// @param now the time of the snapshot, on the coordinator's clocks
/// @param visibility the topics that the findings may cover
public record GroupFacts(
        GroupSnapshot group,
        ClusterImage image,
        Map<TopicIdPartition, LogBounds> bounds,
        Set<TopicIdPartition> fullyRead,
        EffectiveSetting offsetsRetention,
        CoordinatorTimestamp now,
        Visibility visibility) {

    /// Copies the collections.
    public GroupFacts {
        bounds = Map.copyOf(bounds);
        fullyRead = Set.copyOf(fullyRead);
    }
}
