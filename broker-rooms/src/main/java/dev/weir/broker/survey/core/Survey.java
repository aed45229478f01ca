// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey.core;

import dev.weir.broker.survey.core.GroupLag.Place;
import dev.weir.broker.survey.core.NodeReport.LedPartition;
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
/// @param readers names of the groups that read a topic or have a place in it, by its id
public record Survey(
        long atMs,
        SortedMap<Integer, NodeReport> nodes,
        Map<TopicIdPartition, LedPartition> partitions,
        SortedMap<String, GroupLag> groups,
        Map<UUID, List<String>> readers) {

    /// Nobody was asked yet.
    public static final Survey NONE =
            new Survey(0, new TreeMap<>(), Map.of(), new TreeMap<>(), Map.of());

    /// Records whose times are asked for at once; a group beyond them is behind by records only.
    public static final int PLACES_MAX = 2_000;

    /// @param oldestUnread times of records, as far as they are known
    public static Survey of(
            Collection<NodeReport> reports, Map<Place, Long> oldestUnread, long nowMs) {
        var nodes = new TreeMap<Integer, NodeReport>();
        reports.forEach(report -> nodes.put(report.nodeId(), report));
        var partitions = partitions(reports);
        var groups = new TreeMap<String, GroupLag>();
        for (var report : reports) {
            for (var group : report.groups()) {
                groups.put(
                        group.summary().group(),
                        GroupLag.of(group, partitions, oldestUnread, nowMs));
            }
        }
        return new Survey(nowMs, nodes, partitions, groups, readers(groups.values()));
    }

    /// The records whose times tell how far groups are behind.
    ///
    /// @return at most [#PLACES_MAX]
    public static Set<Place> firstUnread(Collection<NodeReport> reports) {
        var partitions = partitions(reports);
        var places = new LinkedHashSet<Place>();
        reports.stream()
                .flatMap(report -> report.groups().stream())
                .sorted(Comparator.comparing(group -> group.summary().group()))
                .flatMap(group -> GroupLag.firstUnread(group, partitions).stream())
                .limit(PLACES_MAX)
                .forEach(places::add);
        return places;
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
    private static Map<UUID, List<String>> readers(Collection<GroupLag> groups) {
        var readers = new HashMap<UUID, List<String>>();
        for (var group : groups) {
            group.partitions().stream()
                    .map(each -> each.id().topicId())
                    .distinct()
                    .forEach(
                            topicId ->
                                    readers.computeIfAbsent(topicId, _ -> new ArrayList<>())
                                            .add(group.summary().group()));
        }
        return readers;
    }
}
