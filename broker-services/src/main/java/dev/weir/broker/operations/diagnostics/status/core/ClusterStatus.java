// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// An immutable snapshot of the cluster's nodes, partitions and consumer groups, merged from the
/// status reports of all nodes.
///
/// @param atMs the collecting node's time, in epoch milliseconds
/// @param nodes the reports by node id, omitting nodes that did not respond in time
/// @param partitions the partitions as reported by their leaders
/// @param groups the lag of each group, by name
/// @param groupsByTopic for each topic id, the groups that subscribe to it or have committed
///   offsets for it
public record ClusterStatus(
        long atMs,
        SortedMap<Integer, NodeReport> nodes,
        Map<TopicIdPartition, LedPartition> partitions,
        SortedMap<String, GroupLag> groups,
        Map<UUID, List<String>> groupsByTopic) {

    /// The empty status before the first collection.
    public static final ClusterStatus NONE =
            new ClusterStatus(0, new TreeMap<>(), Map.of(), new TreeMap<>(), Map.of());

    /// The maximum number of record timestamps that one collection looks up. The others remain
    /// unknown until a later collection.
    public static final int MAX_POSITIONS = 2_000;

    /// Merges the reports.
    ///
    /// @param firstUnreadTimestamps the known timestamps of the records returned by [#firstUnread]
    public static ClusterStatus of(
            Collection<NodeReport> reports,
            Map<RecordPosition, Long> firstUnreadTimestamps,
            long nowMs) {
        var nodes = new TreeMap<Integer, NodeReport>();
        reports.forEach(report -> nodes.put(report.nodeId(), report));
        var partitions = partitions(reports);
        var groups = new TreeMap<String, GroupLag>();
        for (var report : reports) {
            for (var group : report.groups()) {
                groups.put(
                        group.summary().group(),
                        GroupLag.of(group, partitions, firstUnreadTimestamps, nowMs));
            }
        }
        return new ClusterStatus(nowMs, nodes, partitions, groups, groupsByTopic(groups.values()));
    }

    /// Returns the positions of all groups' first unconsumed records, whose timestamps determine
    /// the time lag.
    public static Set<RecordPosition> firstUnread(Collection<NodeReport> reports) {
        var partitions = partitions(reports);
        var positions = new LinkedHashSet<RecordPosition>();
        reports.stream()
                .flatMap(report -> report.groups().stream())
                .sorted(Comparator.comparing(group -> group.summary().group()))
                .flatMap(group -> GroupLag.firstUnread(group, partitions).stream())
                .forEach(positions::add);
        return positions;
    }

    private static Map<TopicIdPartition, LedPartition> partitions(Collection<NodeReport> reports) {
        var partitions = new HashMap<TopicIdPartition, LedPartition>();
        for (var report : reports) {
            for (var partition : report.partitions()) {
                // During a leader change, two nodes may report the partition. The higher end offset
                // is the more recent.
                partitions.merge(
                        partition.id(),
                        partition,
                        (one, other) -> one.endOffset() >= other.endOffset() ? one : other);
            }
        }
        return partitions;
    }

    /// Returns, for each topic id, the sorted names of the groups that subscribe to it or have
    /// committed offsets for it.
    private static Map<UUID, List<String>> groupsByTopic(Collection<GroupLag> groups) {
        var groupsByTopic = new HashMap<UUID, List<String>>();
        for (var group : groups) {
            group.partitions().stream()
                    .map(each -> each.id().topicId())
                    .distinct()
                    .forEach(
                            topicId ->
                                    groupsByTopic
                                            .computeIfAbsent(topicId, _ -> new ArrayList<>())
                                            .add(group.summary().group()));
        }
        return groupsByTopic;
    }
}
