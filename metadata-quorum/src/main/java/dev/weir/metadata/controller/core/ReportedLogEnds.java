// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.LogEnd;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;

import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Stores the log ends that the replicas of offline partitions report for a [LogComparison].
///
/// The reports are kept in memory only, and brokers resend them to a new controller. They are
/// discarded when the partition has a leader, because the logs can then change. Owned by the
/// controller.
final class ReportedLogEnds {

    /// A log end and the process that reported it.
    private record Report(UUID incarnation, LogEnd end) {}

    private final TreeMap<TopicIdPartition, TreeMap<Integer, Report>> byPartition = new TreeMap<>();

    void put(TopicIdPartition partition, int nodeId, UUID incarnation, LogEnd end) {
        byPartition
                .computeIfAbsent(partition, _ -> new TreeMap<>())
                .put(nodeId, new Report(incarnation, end));
    }

    /// Returns the log end that the given incarnation of the node reported, if any.
    Optional<LogEnd> logEndOf(TopicIdPartition partition, int nodeId, UUID incarnation) {
        var ends = byPartition.get(partition);
        return ends == null
                ? Optional.empty()
                : Optional.ofNullable(ends.get(nodeId))
                        .filter(report -> report.incarnation().equals(incarnation))
                        .map(Report::end);
    }

    /// Discards the reports for partitions that were deleted or have a leader.
    void onApplied(ClusterImage image, ImageDelta delta) {
        for (var partition : delta.changedPartitions()) {
            var isOffline =
                    image.topics()
                            .partition(partition)
                            .filter(state -> state.leader().isEmpty())
                            .isPresent();
            if (!isOffline) {
                byPartition.remove(partition);
            }
        }
        if (!delta.deletedTopics().isEmpty()) {
            byPartition.keySet().removeIf(p -> delta.deletedTopics().containsKey(p.topicId()));
        }
    }

    void clear() {
        byPartition.clear();
    }
}
