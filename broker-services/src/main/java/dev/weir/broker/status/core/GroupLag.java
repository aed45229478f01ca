// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status.core;

import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.status.core.NodeReport.GroupReport;
import dev.weir.broker.status.core.NodeReport.LedPartition;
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
/// @param lag records, at most: offsets may be missing between them. Partitions with unknown lag
///   are left out
/// @param lagMs age of the oldest record that is unread; 0 if there is none, or if its time is not
///   known
/// @param lastCommitMs wall time; empty if it never committed
/// @param committedOffsetSum sum of its committed offsets, to tell its pace by
/// @param endOffsetSum sum of its partitions' ends, likewise
/// @param partitions those that it has a place in, or that members want
public record GroupLag(
        GroupSummary summary,
        long lag,
        long lagMs,
        OptionalLong lastCommitMs,
        long committedOffsetSum,
        long endOffsetSum,
        List<PartitionLag> partitions) {

    /// One partition.
    ///
    /// @param owner member id; empty: nobody has it
    /// @param committed empty: nothing was ever committed
    /// @param lag the lag; empty without a committed offset, and while no leader reports the end
    /// @param lagMs as for the group
    public record PartitionLag(
            TopicIdPartition id,
            String owner,
            OptionalLong committed,
            OptionalLong lag,
            long lagMs) {}

    /// Returns the number of partitions whose lag is unknown.
    public int unknownLagPartitions() {
        return (int) partitions.stream().filter(partition -> partition.lag.isEmpty()).count();
    }

    /// @param ends partitions, by their leaders' words
    /// @param firstUnreadTimestamps times of the first unread records, where they are known
    /// @param nowMs wall time
    public static GroupLag of(
            GroupReport group,
            Map<TopicIdPartition, LedPartition> ends,
            Map<RecordPosition, Long> firstUnreadTimestamps,
            long nowMs) {
        var partitions = new ArrayList<PartitionLag>();
        long lag = 0;
        long lagMs = 0;
        long committedSum = 0;
        long endSum = 0;
        var lastCommitMs = OptionalLong.empty();
        var all = new TreeSet<>(group.subscribed());
        all.addAll(group.offsets().keySet());
        for (var id : all) {
            var partitionLag = ofPartition(id, group, ends.get(id), firstUnreadTimestamps, nowMs);
            partitions.add(partitionLag);
            lag += partitionLag.lag.orElse(0);
            lagMs = Math.max(lagMs, partitionLag.lagMs);
            var committed = group.offsets().get(id);
            if (committed != null && ends.containsKey(id)) {
                committedSum += committed.offset();
                endSum += Math.max(committed.offset(), ends.get(id).endOffset());
            }
            if (committed != null) {
                lastCommitMs =
                        OptionalLong.of(
                                Math.max(lastCommitMs.orElse(0), committed.committedAtMs()));
            }
        }
        return new GroupLag(
                group.summary(),
                lag,
                lagMs,
                lastCommitMs,
                committedSum,
                endSum,
                List.copyOf(partitions));
    }

    private static PartitionLag ofPartition(
            TopicIdPartition id,
            GroupReport group,
            @Nullable LedPartition led,
            Map<RecordPosition, Long> firstUnreadTimestamps,
            long nowMs) {
        var owner = group.owners().getOrDefault(id, "");
        var offset = group.offsets().get(id);
        var committed = offset == null ? OptionalLong.empty() : OptionalLong.of(offset.offset());
        if (led == null || offset == null) {
            return new PartitionLag(id, owner, committed, OptionalLong.empty(), 0);
        }
        long next = firstUnread(offset.offset(), led);
        long lag = new LogBounds(led.startOffset(), led.endOffset()).lag(offset.offset());
        var time = lag == 0 ? null : firstUnreadTimestamps.get(new RecordPosition(id, next));
        long lagMs = time == null ? 0 : Math.max(1, nowMs - time);
        return new PartitionLag(id, owner, committed, OptionalLong.of(lag), lagMs);
    }

    /// What is below the log start was removed, and nobody can read it any more.
    private static long firstUnread(long committed, LedPartition led) {
        return Math.max(led.startOffset(), committed);
    }

    /// A record, by its place.
    public record RecordPosition(TopicIdPartition partition, long offset) {}

    /// The first unread records of a group, whose times tell how far it is behind.
    static List<RecordPosition> firstUnread(
            GroupReport group, Map<TopicIdPartition, LedPartition> ends) {
        var positions = new ArrayList<RecordPosition>();
        for (var entry : group.offsets().entrySet()) {
            var id = entry.getKey();
            var led = ends.get(id);
            if (led == null) {
                continue;
            }
            long next = firstUnread(entry.getValue().offset(), led);
            if (next < led.endOffset()) {
                positions.add(new RecordPosition(id, next));
            }
        }
        return positions;
    }
}
