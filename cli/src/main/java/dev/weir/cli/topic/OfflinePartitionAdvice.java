// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.PartitionDescription;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Builds the one-line advice that tells an operator how to bring a partition without a leader back
/// online.
final class OfflinePartitionAdvice {

    private OfflinePartitionAdvice() {}

    /// Returns the advice for a partition, or empty if it has a leader.
    static Optional<String> of(PartitionDescription partition) {
        return partition.hasLeader()
                ? Optional.empty()
                : Optional.of(
                        "partition %d is offline: %s"
                                .formatted(partition.getPartition(), remedy(partition)));
    }

    /// Returns the advice for nodes that run but cannot open their logs, which a topic's
    /// description does not distinguish from nodes that are down. Empty if every partition has a
    /// leader.
    static Optional<String> ifRunning(String topic, List<PartitionDescription> partitions) {
        return partitions.stream()
                .filter(partition -> !partition.hasLeader())
                .findFirst()
                .map(
                        partition ->
                                "if the nodes are already running, 'weir explain partition %s %d' shows the cause"
                                        .formatted(topic, partition.getPartition()));
    }

    private static String remedy(PartitionDescription partition) {
        var members = new ArrayList<>(partition.getIsrList());
        members.addAll(partition.getElrList());
        if (!members.isEmpty()) {
            return "start node %s with its disks; one is enough".formatted(ids(members, " or "));
        }
        if (!partition.getRecoveringList().isEmpty()) {
            return "start node %s; all of them are needed, because the replica with the longest log becomes the leader"
                    .formatted(ids(partition.getRecoveringList(), " and "));
        }
        return "no replica is known to have all committed records; 'weir cluster elect-leaders"
                + " --unclean' elects the longest log and loses the records that it lacks; if"
                + " files are missing or corrupt, use 'weir topic salvage' instead";
    }

    private static String ids(List<Integer> nodes, String separator) {
        return nodes.stream().sorted().map(String::valueOf).collect(Collectors.joining(separator));
    }
}
