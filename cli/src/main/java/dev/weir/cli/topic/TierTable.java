// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.api.v1.TopicDescription;
import dev.weir.cli.output.JsonBuilder;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;

/// Formats the sizes of both tiers and the upload backlog for `weir topic describe`.
final class TierTable {

    private static final String ROW = "%9s  %14s  %16s  %14s  %s%n";

    private TierTable() {}

    /// Prints one row per partition, or nothing if the topic is not tiered. A value that the leader
    /// has not reported is shown as `-`.
    static void print(TopicDescription topic, List<ReplicaUsage> usages, PrintWriter out) {
        var partitions = topic.getPartitionsList();
        if (partitions.stream().noneMatch(TierTable::hasRemoteRecords)
                && usages.stream().noneMatch(ReplicaUsage::hasUploadBacklogBytes)) {
            return;
        }
        var byPartition =
                usages.stream().collect(Collectors.groupingBy(ReplicaUsage::getPartition));
        out.printf(
                ROW, "PARTITION", "LOCAL BYTES", "REMOTE BYTES", "BACKLOG BYTES", "REMOTE OFFSETS");
        for (var partition : partitions) {
            var leader =
                    byPartition.getOrDefault(partition.getPartition(), List.of()).stream()
                            .filter(usage -> usage.getNodeId() == partition.getLeader())
                            .findFirst();
            var remote = partition.getRemoteLog();
            out.printf(
                    ROW,
                    partition.getPartition(),
                    leader.map(usage -> Long.toString(usage.getSizeBytes())).orElse("-"),
                    remote.getSizeBytes(),
                    leader.filter(ReplicaUsage::hasUploadBacklogBytes)
                            .map(usage -> Long.toString(usage.getUploadBacklogBytes()))
                            .orElse("-"),
                    hasRemoteRecords(partition)
                            ? remote.getStartOffset() + " to " + (remote.getEndOffset() - 1)
                            : "none");
        }
    }

    /// Returns the partition's remote log, or null if it has no uploaded records.
    static @Nullable JsonBuilder json(PartitionDescription partition) {
        var remote = partition.getRemoteLog();
        return hasRemoteRecords(partition)
                ? JsonBuilder.object()
                        .put("startOffset", remote.getStartOffset())
                        .put("endOffset", remote.getEndOffset())
                        .put("bytes", remote.getSizeBytes())
                : null;
    }

    private static boolean hasRemoteRecords(PartitionDescription partition) {
        return partition.getRemoteLog().getEndOffset() > partition.getRemoteLog().getStartOffset();
    }
}
