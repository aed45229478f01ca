// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.ResourceMetric;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.operations.diagnostics.status.GroupCoverage;
import dev.weir.broker.operations.diagnostics.status.TopicSearch;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.Comparator;

/// Writes the totals of one topic. A total that lacks a partition has no series.
///
/// @param endOffsets the sum of the high watermarks
record TopicSeries(
        TopicImage topic, TopicSearch.Row totals, Measurement endOffsets, long remoteBytes) {

    static final Comparator<TopicSeries> LARGEST_FIRST =
            Comparator.comparingLong(
                            (TopicSeries each) ->
                                    each.totals.sizeBytes().value() + each.remoteBytes)
                    .reversed()
                    .thenComparing(each -> each.topic.name());

    static TopicSeries of(TopicImage topic, ClusterStatus status, GroupCoverage coverage) {
        var endOffsets = Measurement.ZERO;
        long remoteBytes = 0;
        for (int i = 0; i < topic.partitions().size(); i++) {
            var led = status.partitions().get(new TopicIdPartition(topic.topicId(), i));
            endOffsets =
                    endOffsets.plus(
                            led == null ? Measurement.UNKNOWN : Measurement.exact(led.endOffset()));
            remoteBytes += topic.partitions().get(i).remoteLog().sizeBytes();
        }
        return new TopicSeries(
                topic, TopicSearch.row(topic, status, coverage), endOffsets, remoteBytes);
    }

    void write(SeriesWriter writer) {
        var row = writer.row("topic", topic.name());
        row.add(ResourceMetric.TOPIC_REMOTE_SIZE, (double) remoteBytes);
        row.add(ResourceMetric.TOPIC_UNDER_REPLICATED, totals.notInSync());
        addIfExact(row, ResourceMetric.TOPIC_LOCAL_SIZE, totals.sizeBytes());
        addIfExact(row, ResourceMetric.TOPIC_WRITE_RATE, totals.bytesPerSecond());
        addIfExact(row, ResourceMetric.TOPIC_END_OFFSETS, endOffsets);
    }

    private static void addIfExact(SeriesWriter.Row row, ResourceMetric metric, Measurement value) {
        if (value.isExact()) {
            row.add(metric, (double) value.value());
        }
    }
}
