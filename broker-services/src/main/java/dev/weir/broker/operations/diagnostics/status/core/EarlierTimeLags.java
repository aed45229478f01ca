// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.GroupLag.PartitionLag;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.TreeMap;

/// Completes a status for which no log was read with the time lags of an earlier one. Stateless.
public final class EarlierTimeLags {

    private EarlierTimeLags() {}

    /// Returns `status` with the time lags of `earlier` in place of unknown ones.
    public static ClusterStatus addTo(ClusterStatus status, ClusterStatus earlier) {
        var groups = new TreeMap<>(status.groups());
        groups.replaceAll((name, lag) -> addTo(lag, earlier.groups().getOrDefault(name, lag)));
        return new ClusterStatus(
                status.atMs(), status.nodes(), status.partitions(), groups, status.groupsByTopic());
    }

    private static GroupLag addTo(GroupLag group, GroupLag earlier) {
        if (group.measuredLagMs().isExact()) {
            return group;
        }
        var measured = new HashMap<TopicIdPartition, Long>();
        earlier.partitions().stream()
                .filter(PartitionLag::isTimeLagKnown)
                .forEach(each -> measured.put(each.id(), each.lagMs()));
        var partitions =
                group.partitions().stream()
                        .map(each -> addTo(each, measured.get(each.id())))
                        .toList();
        return new GroupLag(
                group.summary(),
                group.lag(),
                partitions.stream().mapToLong(PartitionLag::lagMs).max().orElse(0),
                group.lastCommitMs(),
                group.committedOffsetSum(),
                group.endOffsetSum(),
                partitions,
                group.share());
    }

    private static PartitionLag addTo(PartitionLag partition, @Nullable Long earlierMs) {
        return earlierMs == null || partition.isTimeLagKnown() || partition.lag().isEmpty()
                ? partition
                : new PartitionLag(
                        partition.id(),
                        partition.owner(),
                        partition.committed(),
                        partition.lag(),
                        earlierMs,
                        true);
    }
}
