// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey.core;

import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.survey.core.NodeReport.GroupReport;
import dev.weir.broker.survey.core.NodeReport.LedPartition;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.LogBounds;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;

/// How far a group is behind, all partitions together. Immutable.
///
/// @param unread records, at most: offsets may be missing between them. Partitions with unknown lag
///   are left out
/// @param behindMs age of the oldest record that is unread; 0 if there is none, or if its time is
///   not known
/// @param lastCommitMs wall time; empty if it never committed
/// @param handledOffsets sum of its committed offsets, to tell its pace by
/// @param arrivedOffsets sum of its partitions' ends, likewise
/// @param partitions those that it has a place in, or that members want
public record GroupLag(
        GroupSummary summary,
        long unread,
        long behindMs,
        OptionalLong lastCommitMs,
        long handledOffsets,
        long arrivedOffsets,
        List<PartitionLag> partitions) {

    /// One partition.
    ///
    /// @param owner member id; empty: nobody has it
    /// @param committed empty: nothing was ever committed
    /// @param unread the lag; empty without a committed offset, and while no leader reports the end
    /// @param behindMs as for the group
    public record PartitionLag(
            TopicIdPartition id,
            String owner,
            OptionalLong committed,
            OptionalLong unread,
            long behindMs) {}

    /// Returns the number of partitions whose lag is unknown.
    public int unknownLagPartitions() {
        return (int) partitions.stream().filter(partition -> partition.unread.isEmpty()).count();
    }

    /// @param ends partitions, by their leaders' words
    /// @param oldestUnread times of the first unread records, where they are known
    /// @param nowMs wall time
    public static GroupLag of(
            GroupReport group,
            Map<TopicIdPartition, LedPartition> ends,
            Map<Place, Long> oldestUnread,
            long nowMs) {
        var partitions = new ArrayList<PartitionLag>();
        long unread = 0;
        long behindMs = 0;
        long handled = 0;
        long arrived = 0;
        var lastCommitMs = OptionalLong.empty();
        var all = new TreeSet<>(group.subscribed());
        all.addAll(group.offsets().keySet());
        for (var id : all) {
            var lag = ofPartition(id, group, ends.get(id), oldestUnread, nowMs);
            partitions.add(lag);
            unread += lag.unread.orElse(0);
            behindMs = Math.max(behindMs, lag.behindMs);
            var committed = group.offsets().get(id);
            if (committed != null && ends.containsKey(id)) {
                handled += committed.offset();
                arrived += Math.max(committed.offset(), ends.get(id).endOffset());
            }
            if (committed != null) {
                lastCommitMs =
                        OptionalLong.of(
                                Math.max(lastCommitMs.orElse(0), committed.committedAtMs()));
            }
        }
        return new GroupLag(
                group.summary(),
                unread,
                behindMs,
                lastCommitMs,
                handled,
                arrived,
                List.copyOf(partitions));
    }

    private static PartitionLag ofPartition(
            TopicIdPartition id,
            GroupReport group,
            @Nullable LedPartition led,
            Map<Place, Long> oldestUnread,
            long nowMs) {
        var owner = group.owners().getOrDefault(id, "");
        var offset = group.offsets().get(id);
        var committed = offset == null ? OptionalLong.empty() : OptionalLong.of(offset.offset());
        if (led == null || offset == null) {
            return new PartitionLag(id, owner, committed, OptionalLong.empty(), 0);
        }
        long next = firstUnread(offset.offset(), led);
        long unread = new LogBounds(led.startOffset(), led.endOffset()).lag(offset.offset());
        var time = unread == 0 ? null : oldestUnread.get(new Place(id, next));
        long behindMs = time == null ? 0 : Math.max(1, nowMs - time);
        return new PartitionLag(id, owner, committed, OptionalLong.of(unread), behindMs);
    }

    /// What is below the log start was removed, and nobody can read it any more.
    private static long firstUnread(long committed, LedPartition led) {
        return Math.max(led.startOffset(), committed);
    }

    /// A record, by its place.
    public record Place(TopicIdPartition partition, long offset) {}

    /// The first unread records of a group, whose times tell how far it is behind.
    static List<Place> firstUnread(GroupReport group, Map<TopicIdPartition, LedPartition> ends) {
        var places = new ArrayList<Place>();
        for (var entry : group.offsets().entrySet()) {
            var id = entry.getKey();
            var led = ends.get(id);
            if (led == null) {
                continue;
            }
            long next = firstUnread(entry.getValue().offset(), led);
            if (next < led.endOffset()) {
                places.add(new Place(id, next));
            }
        }
        return places;
    }
}
