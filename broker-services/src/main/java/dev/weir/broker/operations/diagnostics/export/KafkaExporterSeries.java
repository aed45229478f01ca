// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metrics.KafkaExporterMetric;
import dev.weir.broker.foundation.metrics.SeriesWriter;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.PartitionLag;
import dev.weir.broker.operations.diagnostics.status.core.Measurement;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;

/// Writes the series of [KafkaExporterMetric].
///
/// Existing alerts sum these series. Two values therefore differ from kafka-exporter's, which would
/// lower such a sum: a partition without a committed offset has no series instead of -1, and the
/// lag is never negative.
///
/// @param topicNames the names of the topics that the scraper may describe, by id
record KafkaExporterSeries(ClusterStatus status, Map<UUID, String> topicNames) {

    static void writeBrokers(SeriesWriter writer, ClusterImage image) {
        var brokers = image.brokers().all().stream().filter(each -> !each.isFenced()).toList();
        writer.row().add(KafkaExporterMetric.BROKERS, brokers.size());
        for (var broker : brokers) {
            var address = broker.registration().clientEndpoint().toString();
            writer.row("id", Integer.toString(broker.nodeId()), "address", address)
                    .add(KafkaExporterMetric.BROKER_INFO, 1);
        }
    }

    void writeTopic(SeriesWriter writer, TopicImage topic) {
        writer.row("topic", topic.name())
                .add(KafkaExporterMetric.PARTITIONS, topic.partitions().size());
        for (int i = 0; i < topic.partitions().size(); i++) {
            var state = topic.partitions().get(i);
            var row = writer.row("partition", Integer.toString(i), "topic", topic.name());
            state.leader().ifPresent(id -> row.add(KafkaExporterMetric.LEADER, id));
            row.add(
                    KafkaExporterMetric.LEADER_IS_PREFERRED,
                    state.isLedBy(state.replicas().getFirst()) ? 1 : 0);
            row.add(KafkaExporterMetric.REPLICAS, state.replicas().size());
            row.add(KafkaExporterMetric.IN_SYNC_REPLICAS, state.isr().size());
            row.add(
                    KafkaExporterMetric.UNDER_REPLICATED,
                    state.isr().size() < state.replicas().size() ? 1 : 0);
            var led = status.partitions().get(new TopicIdPartition(topic.topicId(), i));
            if (led != null) {
                row.add(KafkaExporterMetric.START_OFFSET, (double) led.startOffset());
                row.add(KafkaExporterMetric.END_OFFSET, (double) led.endOffset());
            }
        }
    }

    /// Writes nothing for a queue, which is not a consumer group.
    ///
    /// @param group restricted to the topics in [#topicNames]
    void writeGroup(SeriesWriter writer, GroupLag group) {
        if (group.share().isPresent()) {
            return;
        }
        var name = group.summary().group();
        writer.row("consumergroup", name)
                .add(KafkaExporterMetric.GROUP_MEMBERS, group.summary().members());
        group.partitions().stream()
                .filter(each -> each.committed().isPresent())
                .collect(Collectors.groupingBy(each -> each.id().topicId()))
                .forEach(
                        (id, partitions) ->
                                writeOffsets(
                                        writer,
                                        name,
                                        Objects.requireNonNull(topicNames.get(id)),
                                        partitions));
    }

    private void writeOffsets(
            SeriesWriter writer, String group, String topic, List<PartitionLag> partitions) {
        double offsetSum = 0;
        var lagSum = Measurement.ZERO;
        for (var partition : partitions) {
            long committed = partition.committed().orElseThrow();
            var number = Integer.toString(partition.id().partition());
            var row = writer.row("consumergroup", group, "partition", number, "topic", topic);
            row.add(KafkaExporterMetric.GROUP_OFFSET, (double) committed);
            offsetSum += (double) committed;
            var led = status.partitions().get(partition.id());
            if (led == null) {
                lagSum = lagSum.plus(Measurement.UNKNOWN);
            } else {
                // The coordinator may have reported later than the leader.
                long lag = Math.max(0, led.endOffset() - committed);
                row.add(KafkaExporterMetric.GROUP_LAG, (double) lag);
                lagSum = lagSum.plus(Measurement.exact(lag));
            }
        }
        var sums = writer.row("consumergroup", group, "topic", topic);
        sums.add(KafkaExporterMetric.GROUP_OFFSET_SUM, offsetSum);
        if (lagSum.isExact()) {
            sums.add(KafkaExporterMetric.GROUP_LAG_SUM, (double) lagSum.value());
        }
    }
}
