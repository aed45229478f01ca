// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// The metrics that have the names, labels and meanings of
/// [kafka-exporter](https://github.com/danielqsj/kafka_exporter). A value that is unknown has no
/// series.
public enum KafkaExporterMetric implements MetricDefinition {
    BROKERS("kafka_brokers", "Nodes that are not fenced."),
    BROKER_INFO("kafka_broker_info", "The `id` and `address` of each node that is not fenced."),
    PARTITIONS("kafka_topic_partitions", "Partitions of a `topic`."),
    END_OFFSET(
            "kafka_topic_partition_current_offset", "High watermark, by `topic` and `partition`."),
    START_OFFSET(
            "kafka_topic_partition_oldest_offset", "Log start offset, by `topic` and `partition`."),
    LEADER("kafka_topic_partition_leader", "The leader's node id, by `topic` and `partition`."),
    LEADER_IS_PREFERRED(
            "kafka_topic_partition_leader_is_preferred",
            "1 if the first replica leads, by `topic` and `partition`."),
    REPLICAS("kafka_topic_partition_replicas", "Replicas, by `topic` and `partition`."),
    IN_SYNC_REPLICAS(
            "kafka_topic_partition_in_sync_replica",
            "In-sync replicas, by `topic` and `partition`."),
    UNDER_REPLICATED(
            "kafka_topic_partition_under_replicated_partition",
            "1 if a replica is not in sync, by `topic` and `partition`."),
    GROUP_MEMBERS("kafka_consumergroup_members", "Members of a `consumergroup`."),
    GROUP_OFFSET(
            "kafka_consumergroup_current_offset",
            "Committed offset, by `consumergroup`, `topic` and `partition`."),
    GROUP_OFFSET_SUM(
            "kafka_consumergroup_current_offset_sum",
            "Sum of the committed offsets, by `consumergroup` and `topic`."),
    GROUP_LAG(
            "kafka_consumergroup_lag",
            "High watermark minus committed offset, but at least 0, by "
                    + "`consumergroup`, `topic` and `partition`."),
    GROUP_LAG_SUM("kafka_consumergroup_lag_sum", "Sum of the lag, by `consumergroup` and `topic`.");

    private final String prometheusName;
    private final String description;

    KafkaExporterMetric(String prometheusName, String description) {
        this.prometheusName = prometheusName;
        this.description = description;
    }

    @Override
    public String prometheusName() {
        return prometheusName;
    }

    @Override
    public String kind() {
        return prometheusName.endsWith("_info") ? "info" : "gauge";
    }

    @Override
    public String description() {
        return description;
    }
}
