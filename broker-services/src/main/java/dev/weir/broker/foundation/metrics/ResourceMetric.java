// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// The metrics of single topics and groups, and those that tell what a scrape lacks. A value that
/// is unknown has no series.
public enum ResourceMetric implements MetricDefinition {
    TOPIC_END_OFFSETS(
            "weir_topic_end_offsets",
            "Sum of the high watermarks of a `topic`, which grows by one with each "
                    + "written record."),
    TOPIC_WRITE_RATE(
            "weir_topic_written_bytes_per_second",
            "Approximate write rate of a `topic` during the last minute."),
    TOPIC_LOCAL_SIZE(
            "weir_topic_local_bytes", "Size of one replica of a `topic` on the nodes' disks."),
    TOPIC_REMOTE_SIZE("weir_topic_remote_bytes", "Size of a `topic` in the object store."),
    TOPIC_UNDER_REPLICATED(
            "weir_topic_under_replicated_partitions",
            "Partitions of a `topic` that lack a leader or an in-sync replica."),
    TOPIC_ERRORS(
            "weir_topic_errors_total",
            "Failed writes and fetches of a `topic`, by `api` and `reason`, which "
                    + "each node counts for its own clients. Requests for unknown or forbidden "
                    + "topics count only in `weir_request_errors_total`."),
    GROUP_LAG(
            "weir_group_lag_records",
            "Records that a consumer `group` has yet to commit, or a queue has yet to"
                    + " finish. Partitions without a committed offset do not count."),
    GROUP_TIME_LAG(
            "weir_group_lag_seconds",
            "Age of the oldest of the records in `weir_group_lag_records`, by "
                    + "`group`. It is measured every 30 seconds."),
    GROUP_OFFSETS(
            "weir_group_consumed_offsets",
            "Sum of the offsets that a `group` has committed or finished, which grows"
                    + " by one with each consumed record."),
    GROUP_UNCOMMITTED(
            "weir_group_uncommitted_partitions",
            "Subscribed partitions in which a consumer `group` has no offset, and whose lag is"
                    + " therefore unknown."),
    GROUP_MEMBERS("weir_group_members", "Members of a consumer `group`, or workers of a queue."),
    QUEUE_WAITING(
            "weir_queue_waiting_records",
            "Upper bound of the records that wait for a worker or for their key, by " + "`group`."),
    QUEUE_LOCKED("weir_queue_locked_records", "Records that workers have acquired, by `group`."),
    QUEUE_DELAYED("weir_queue_delayed_records", "Records that wait for a retry, by `group`."),
    QUEUE_DEAD(
            "weir_queue_dead_records",
            "Records that were given up since the last reset, with or without a dead "
                    + "letter, by `group`."),
    OMITTED_SERIES(
            "weir_metrics_omitted_series",
            "Series that this scrape lacks because of `metrics.max.series`, or because"
                    + " a queue did not respond."),
    HIDDEN_NAMES(
            "weir_metrics_hidden_names",
            "Topics and groups that the scraper may not describe, by `kind`."),
    GROUPS_COMPLETE(
            "weir_metrics_groups_complete",
            "1 if this scrape has every group of the cluster, otherwise 0. Only then "
                    + "does a missing group prove that it was deleted.");

    private final String prometheusName;
    private final String description;

    ResourceMetric(String prometheusName, String description) {
        this.prometheusName = prometheusName;
        this.description = description;
    }

    @Override
    public String prometheusName() {
        return prometheusName;
    }

    @Override
    public String kind() {
        return prometheusName.endsWith("_total") ? "counter" : "gauge";
    }

    @Override
    public String description() {
        return description;
    }
}
