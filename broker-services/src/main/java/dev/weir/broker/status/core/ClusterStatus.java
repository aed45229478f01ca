// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status.core;

import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.NodeReport.LedPartition;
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

/// The cluster as its nodes told of it at one moment. Immutable.
///
/// @param atMs wall time of the node that asked
/// @param nodes by id; those that did not answer in time are missing
/// @param partitions by their leaders' words
/// @param groups by name
/// @param groupsByTopic names of the groups that read a topic or have a place in it, by its id
public record ClusterStatus(
        long atMs,
        SortedMap<Integer, NodeReport> nodes,
        Map<TopicIdPartition, LedPartition> partitions,
        SortedMap<String, GroupLag> groups,
        Map<UUID, List<String>> groupsByTopic) {

    /// Nobody was asked yet.
    public static final ClusterStatus NONE =
            new ClusterStatus(0, new TreeMap<>(), Map.of(), new TreeMap<>(), Map.of());

    /// Records whose times are asked for at once; a group beyond them is behind by records only.
    public static final int MAX_POSITIONS = 2_000;

    /// @param firstUnreadTimestamps times of records, as far as they are known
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

    /// The records whose times tell how far groups are behind.
    ///
    /// @return at most [#MAX_POSITIONS]
    public static Set<RecordPosition> firstUnread(Collection<NodeReport> reports) {
        var partitions = partitions(reports);
        var positions = new LinkedHashSet<RecordPosition>();
        reports.stream()
                .flatMap(report -> report.groups().stream())
                .sorted(Comparator.comparing(group -> group.summary().group()))
                .flatMap(group -> GroupLag.firstUnread(group, partitions).stream())
                .limit(MAX_POSITIONS)
                .forEach(positions::add);
        return positions;
    }

    private static Map<TopicIdPartition, LedPartition> partitions(Collection<NodeReport> reports) {
        var partitions = new HashMap<TopicIdPartition, LedPartition>();
        for (var report : reports) {
            for (var partition : report.partitions()) {
                // While a leader changes two may tell; who has more is the newer one.
                partitions.merge(
                        partition.id(),
                        partition,
                        (one, other) -> one.endOffset() >= other.endOffset() ? one : other);
            }
        }
        return partitions;
    }

    /// Which groups read each topic, or have a place in it, in order.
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
