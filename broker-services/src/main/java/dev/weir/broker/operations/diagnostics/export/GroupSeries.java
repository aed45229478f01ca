// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.ResourceMetric;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.PartitionLag;

import java.util.Comparator;

/// Writes the totals of one consumer group or queue. A total that is unknown has no series.
///
/// Many consumers commit only in partitions from which they have received records. As in Kafka's
/// tools, a consumer group's lag therefore leaves out the partitions without an offset. A queue's
/// workers start in every partition, so its lag is unknown until they have.
///
/// @param lag restricted to the existing topics that the scraper may describe
/// @param hasHiddenTopics whether the group also reads other topics, which makes its totals unknown
record GroupSeries(GroupLag lag, boolean hasHiddenTopics) {

    /// The most series that [#writeCounts] writes.
    static final int COUNT_SERIES = 4;

    static final Comparator<GroupSeries> LARGEST_FIRST =
            Comparator.comparingLong((GroupSeries each) -> each.lag.lag())
                    .thenComparingInt(each -> each.lag.summary().members())
                    .reversed()
                    .thenComparing(GroupSeries::name);

    String name() {
        return lag.summary().group();
    }

    /// Returns whether this is a queue for which [#write] reserves the series of [#writeCounts].
    boolean needsCounts() {
        return !hasHiddenTopics
                && lag.share().isPresent()
                && lag.partitions().stream().anyMatch(each -> each.committed().isPresent());
    }

    void write(SeriesWriter writer) {
        var row = writer.row("group", name());
        row.add(ResourceMetric.GROUP_MEMBERS, lag.summary().members());
        if (hasHiddenTopics) {
            return;
        }
        var started =
                lag.partitions().stream().filter(each -> each.committed().isPresent()).toList();
        int uncommitted = lag.partitions().size() - started.size();
        boolean isQueue = lag.share().isPresent();
        if (!isQueue) {
            row.add(ResourceMetric.GROUP_UNCOMMITTED, uncommitted);
        }
        if (needsCounts()) {
            row.reserve(COUNT_SERIES);
        }
        if (started.isEmpty()) {
            return;
        }
        boolean isLagKnown =
                (!isQueue || uncommitted == 0)
                        && started.stream().allMatch(each -> each.lag().isPresent());
        if (isLagKnown) {
            row.add(ResourceMetric.GROUP_LAG, (double) lag.lag());
            if (started.stream().allMatch(PartitionLag::isTimeLagKnown)) {
                row.add(ResourceMetric.GROUP_TIME_LAG, lag.lagMs() / 1_000.0);
            }
        }
        row.add(
                ResourceMetric.GROUP_OFFSETS,
                started.stream().mapToDouble(each -> (double) consumed(each)).sum());
    }

    private long consumed(PartitionLag partition) {
        return lag.share()
                .map(share -> share.positions().get(partition.id()))
                .map(position -> position.nextOffset() - position.unfinishedRecords())
                .orElse(partition.committed().orElseThrow());
    }

    void writeCounts(SeriesWriter writer, QueueCountReader.Counts counts) {
        var row = writer.row("group", name());
        row.add(ResourceMetric.QUEUE_LOCKED, (double) counts.locked());
        row.add(ResourceMetric.QUEUE_DELAYED, (double) counts.delayed());
        row.add(ResourceMetric.QUEUE_DEAD, (double) counts.dead());
        if (counts.waiting().isExact()) {
            row.add(ResourceMetric.QUEUE_WAITING, (double) counts.waiting().value());
        }
    }
}
