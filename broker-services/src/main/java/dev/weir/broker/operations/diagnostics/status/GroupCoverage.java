// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/// Tells whether a consumer group that is absent from a [ClusterStatus] really does not exist.
///
/// Each group belongs to one partition of the offsets topic, whose leader is its coordinator. While
/// that leader is down, changing or still loading, nobody reports the group. Absence therefore
/// proves nothing unless the leader has sent a complete report. Immutable.
///
/// @param partitionCount the number of partitions of the offsets topic; 0 before it is created
/// @param reported the partitions whose groups are all in the status
public record GroupCoverage(int partitionCount, Set<Integer> reported) {

    public static GroupCoverage of(ClusterStatus status, ClusterImage image) {
        return of(status.nodes().values(), image);
    }

    static GroupCoverage of(Collection<NodeReport> reports, ClusterImage image) {
        var topic = image.topics().topic(TopicNameValidator.CONSUMER_OFFSETS_TOPIC).orElse(null);
        if (topic == null) {
            return new GroupCoverage(0, Set.of());
        }
        return new GroupCoverage(
                topic.partitions().size(),
                reports.stream()
                        .filter(report -> report.isComplete() && report.omittedGroups() == 0)
                        .flatMap(report -> report.partitions().stream())
                        .filter(partition -> partition.id().topicId().equals(topic.topicId()))
                        .map(partition -> partition.id().partition())
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /// Returns whether the status has all groups of the cluster.
    public boolean isComplete() {
        return reported.size() >= partitionCount;
    }

    /// Returns whether the status covers every group that `other` does.
    boolean includes(GroupCoverage other) {
        return isComplete() || reported.containsAll(other.reported);
    }

    /// Returns whether the status would have the group if it existed.
    boolean covers(String group) {
        return isComplete()
                || reported.contains(CoordinatorTopic.partitionOf(group, partitionCount));
    }
}
