// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.LogBounds;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/// The lag of a consumer group or a share group, in records and in time, in total and per
/// partition. Immutable.
///
/// @param lag an upper bound on the number of unconsumed records, since offsets may have gaps.
///   Excludes partitions whose lag is unknown
/// @param lagMs the age of the oldest unconsumed record; 0 if there is none or its timestamp is
///   unknown
/// @param lastCommitMs the time of the last commit in epoch milliseconds; empty if there was none
/// @param committedOffsetSum the sum of the committed offsets, used to derive the consumption rate
/// @param endOffsetSum the sum of the high watermarks, used to derive the production rate
/// @param partitions the partitions that the group subscribes to or has committed offsets for
/// @param share empty for a consumer group
public record GroupLag(
        GroupSummary summary,
        long lag,
        long lagMs,
        OptionalLong lastCommitMs,
        long committedOffsetSum,
        long endOffsetSum,
        List<PartitionLag> partitions,
        Optional<ShareProgress> share) {

    /// Takes the place of the first unconsumed record's timestamp if the remaining offsets hold no
    /// record for a consumer, but only transaction markers or aborted records.
    public static final long NO_UNREAD_RECORD = -1;

    /// The group's lag in one partition.
    ///
    /// @param owner the id of the assigned member; empty if the partition is unassigned
    /// @param committed the committed offset, if any
    /// @param lag in records; empty if there is no committed offset or no leader reported the high
    ///   watermark
    /// @param lagMs the age of the oldest unconsumed record; 0 if there is none or its timestamp is
    ///   unknown
    /// @param isTimeLagKnown whether `lagMs` is known
    public record PartitionLag(
            TopicIdPartition id,
            String owner,
            OptionalLong committed,
            OptionalLong lag,
            long lagMs,
            boolean isTimeLagKnown) {

        public Measurement measuredLagMs() {
            return new Measurement(lagMs, isTimeLagKnown);
        }
    }

    public Measurement measuredLag() {
        return new Measurement(lag, unknownLagPartitions() == 0);
    }

    public Measurement measuredLagMs() {
        return new Measurement(lagMs, partitions.stream().allMatch(PartitionLag::isTimeLagKnown));
    }

    /// Returns whether the members have left a record waiting for so long that it is a problem even
    /// if the lag does not grow. Partitions that no member of a consumer group owns do not count.
    public boolean isLagging() {
        return summary.members() > 0
                && partitions.stream()
                        .filter(each -> share.isPresent() || !each.owner.isEmpty())
                        .anyMatch(each -> LagThresholds.isReached(each.lagMs, false));
    }

    /// Returns [ShareProgress#problemCodes], or none for a consumer group.
    public List<String> shareProblemCodes() {
        return share.map(ShareProgress::problemCodes).orElse(List.of());
    }

    /// Returns the number of partitions whose lag is unknown.
    public int unknownLagPartitions() {
        return (int) partitions.stream().filter(partition -> partition.lag.isEmpty()).count();
    }

    /// Returns the lag in the given topics alone. The sums of the offsets are 0.
    public GroupLag restrictedTo(Set<UUID> topicIds) {
        var kept =
                partitions.stream().filter(each -> topicIds.contains(each.id.topicId())).toList();
        long keptLag = kept.stream().mapToLong(each -> each.lag.orElse(0)).sum();
        long keptLagMs = kept.stream().mapToLong(PartitionLag::lagMs).max().orElse(0);
        return new GroupLag(summary, keptLag, keptLagMs, lastCommitMs, 0, 0, kept, share);
    }

    /// Computes the lag of a group.
    ///
    /// @param ends the partitions as reported by their leaders
    /// @param firstUnreadTimestamps the known timestamps of first unconsumed records
    /// @param nowMs epoch milliseconds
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
                var position = position(group, id, committed.offset());
                committedSum += position.nextOffset() - position.unfinishedRecords();
                endSum += Math.max(committed.offset(), ends.get(id).endOffset());
            }
            if (committed != null && group.share().isEmpty()) {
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
                List.copyOf(partitions),
                group.share());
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
            return new PartitionLag(id, owner, committed, OptionalLong.empty(), 0, false);
        }
        long next = firstUnread(offset.offset(), led);
        var position = position(group, id, offset.offset());
        var bounds = new LogBounds(led.startOffset(), led.endOffset(), led.lastStableOffset());
        long lag = position.unfinishedRecords() + bounds.lag(position.nextOffset());
        long timeMs =
                lag == 0
                        ? NO_UNREAD_RECORD
                        : firstUnreadTimestamps.getOrDefault(new RecordPosition(id, next), 0L);
        long lagMs = timeMs > 0 ? Math.max(1, nowMs - timeMs) : 0;
        return new PartitionLag(id, owner, committed, OptionalLong.of(lag), lagMs, timeMs != 0);
    }

    /// A consumer group has finished exactly the records below its committed offset.
    private static ShareProgress.Position position(
            GroupReport group, TopicIdPartition id, long committed) {
        return group.share()
                .map(share -> share.positions().get(id))
                .orElseGet(() -> new ShareProgress.Position(committed, 0));
    }

    /// Returns the next offset that the group can read. Records below the log start offset have
    /// been deleted.
    private static long firstUnread(long committed, LedPartition led) {
        return Math.max(led.startOffset(), committed);
    }

    /// The partition and offset of a record.
    public record RecordPosition(TopicIdPartition partition, long offset) {}

    /// Returns the position of the group's first unconsumed record in each partition that has lag.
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
            if (next < led.lastStableOffset()) {
                positions.add(new RecordPosition(id, next));
            }
        }
        return positions;
    }
}
