// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metrics;

/// Every meter that the node itself registers. `docs/metrics.md` is written from this list, and a
/// test holds page and registry to it. The names of the JVM's and of Ratis' meters are theirs.
public enum NodeMetric {
    PRODUCE_REQUESTS(
            "weir_produce_requests_total",
            "counter",
            "Produce requests that clients sent to this node, on streams and as calls."),
    PRODUCE_BYTES("weir_produce_received_bytes_total", "counter", "Size of those requests."),
    PRODUCE_RECORDS(
            "weir_produce_records_total",
            "counter",
            "Records that were stored at this node, as their leader, and acknowledged; duplicates"
                    + " included."),
    PRODUCE_FORWARDED(
            "weir_produce_forwarded_records_total",
            "counter",
            "Records that clients sent to this node and that another one leads and stored: it"
                    + " counts them as its own."),
    PRODUCE_BUDGET_WAITS(
            "weir_produce_budget_waits_total",
            "counter",
            "Requests that waited for memory because `in.flight.memory.percent` was reached."),
    PRODUCE_BUDGET_USED(
            "weir_produce_budget_used_bytes",
            "gauge",
            "Bytes of clients' requests that are held now, those that wait for room not counted."),
    FORWARDED_BUDGET_USED(
            "weir_produce_forwarded_budget_used_bytes",
            "gauge",
            "Bytes of requests of other nodes, for their clients, that are held now."),
    REQUEST_BUDGET_USED(
            "weir_request_budget_used_bytes",
            "gauge",
            "Bytes held for requests other than produce requests, of clients and other nodes."),
    FETCH_MEMORY_USED(
            "weir_fetch_memory_used_bytes",
            "gauge",
            "Bytes of records that have been read for consumers and not sent yet."),
    FETCH_MEMORY_WAITS(
            "weir_fetch_memory_waits_total",
            "counter",
            "Reads that waited for memory because other consumers held all of it."),
    FETCH_MEMORY_REVOCATIONS(
            "weir_fetch_memory_revocations_total",
            "counter",
            "Times that memory was taken from a consumer that did not read, because other consumers"
                    + " were waiting for it."),
    RESPONSE_MEMORY_USED(
            "weir_response_memory_used_bytes",
            "gauge",
            "Bytes of large responses without records that are being built or have not been sent"
                    + " yet."),
    RESPONSE_MEMORY_REJECTIONS(
            "weir_response_memory_rejections_total",
            "counter",
            "Responses that were dropped because they did not fit into memory."),
    GROUP_MEMORY_USED(
            "weir_group_memory_used_bytes",
            "gauge",
            "Estimated heap of the consumer groups that this node coordinates."),
    GROUP_MEMORY_LIMIT(
            "weir_group_memory_limit_bytes",
            "gauge",
            "Size above which no consumer group may grow. New groups are refused from three"
                    + " quarters of it."),
    FETCH_RESPONSES(
            "weir_fetch_responses_total",
            "counter",
            "Answers with batches that this node read, on streams and as calls."),
    FETCH_BYTES("weir_fetch_sent_bytes_total", "counter", "Size of those batches."),
    CONSUME_SKIPPED(
            "weir_consume_skipped_batches_total",
            "counter",
            "Damaged batches that `Consume` streams left out because `skip_corrupt` was set. Their"
                    + " records are lost to those groups."),
    FETCH_FORWARDED(
            "weir_fetch_forwarded_bytes_total",
            "counter",
            "Size of the batches that this node passed on from another one, which counts them as"
                    + " its own."),
    REQUEST_ERRORS(
            "weir_request_errors_total",
            "counter",
            "Refused requests and calls of clients, by `api` and `reason` (`docs/errors.md`)."),
    STREAMS("weir_streams_open", "gauge", "Open streams of clients, by `api`."),
    CONNECTIONS("weir_connections_open", "gauge", "Open client connections."),
    NODE_CONNECTIONS(
            "weir_internal_connections_open",
            "gauge",
            "Open connections of other nodes, those of this node to itself included."),
    CONNECTION_REJECTIONS(
            "weir_connection_rejections_total",
            "counter",
            "Client connections closed at once because `max.connections` was reached."),
    KAFKA_CONNECTIONS(
            "weir_kafka_open_connections",
            "gauge",
            "Open connections of Kafka's clients; they are among the client connections too."),
    KAFKA_REQUESTS(
            "weir_kafka_requests_total",
            "counter",
            "Requests of Kafka's clients, by `request` as Kafka names them: `produce`, `fetch`."),
    KAFKA_CLOSED(
            "weir_kafka_closed_connections_total",
            "counter",
            "Connections of Kafka's clients that the node closed, by `cause`: `request` for one"
                    + " that cannot be read or answered, `idle` for a client that neither asks nor"
                    + " reads, `internal_error` for a fault of the node, which its log has."),
    REPLICATION_SENT(
            "weir_replication_sent_bytes_total",
            "counter",
            "Size of the batches that went to followers."),
    REPLICATION_RECEIVED(
            "weir_replication_received_bytes_total",
            "counter",
            "Size of the batches that came from leaders."),
    REPLICATION_LINKS(
            "weir_replication_open_links",
            "gauge",
            "Replication streams with other nodes, in both directions: two lanes a pair and"
                    + " direction."),
    REPLICATION_BREAKS(
            "weir_replication_broken_links_total",
            "counter",
            "Replication streams that ended; each is opened again when a partition needs it."),
    REPLICATION_BUDGET_USED(
            "weir_replication_budget_used_bytes",
            "gauge",
            "Bytes of batches from leaders that are held now."),
    FLUSHES(
            "weir_flush_duration_seconds",
            "histogram",
            "How long a flush of one log took; its count is the number of flushes."),
    FLUSH_OLDEST(
            "weir_flush_oldest_seconds", "gauge", "Age of the oldest flush that has not ended."),
    WORK_OLDEST(
            "weir_node_work_oldest_seconds",
            "gauge",
            "Age of the oldest work that has not ended: a flush, or calls that wait because a disk"
                    + " holds up a write."),
    PARTITIONS("weir_partitions_hosted", "gauge", "Partitions that this node has a copy of."),
    PARTITIONS_LEADING("weir_partitions_leading", "gauge", "Partitions that this node leads."),
    PARTITIONS_OFFLINE("weir_partitions_offline", "gauge", "Partitions here that take no calls."),
    PARTITIONS_AHEAD(
            "weir_partitions_ahead",
            "gauge",
            "Partitions whose copy here has committed records that their leader lacks: it keeps"
                    + " them, and does not follow (`weir explain partition`)."),
    PARTITION_COMMITTED_TRUNCATIONS(
            "weir_partition_committed_truncations_total",
            "counter",
            "Times that a copy here gave up records that it knew to be committed: only an"
                    + " unclean election may do that."),
    DIRECTORY_FAILED(
            "weir_storage_failed_directories",
            "gauge",
            "Data directories that failed, or are not there, and take no records."),
    OPEN_FILES(
            "weir_storage_open_files",
            "gauge",
            "Files of partitions that are open. Those that nobody uses are closed, and at the limit"
                    + " the one unused for longest."),
    SCRUBBED(
            "weir_scrub_checked_bytes_total",
            "counter",
            "Bytes of records lying still that were compared with what had been written."),
    SCRUB_OLDEST(
            "weir_scrub_oldest_check_seconds",
            "gauge",
            "Time since the last look at the segment that waits longest for one; since the start"
                    + " where there was none."),
    CORRUPT_RANGES(
            "weir_scrub_corrupt_ranges_total",
            "counter",
            "Places in stored records, of some KiB each, that were not what had been written: the"
                    + " disk may be failing."),
    REPAIRED_RANGES(
            "weir_scrub_repaired_ranges_total",
            "counter",
            "Those of them that were mended with other replicas' records."),
    CORRUPT_PARTITIONS(
            "weir_scrub_corrupt_partitions",
            "gauge",
            "Partitions whose copy here is known to be damaged now, and not mended yet."),
    METADATA_OFFSET("weir_metadata_image_offset", "gauge", "Metadata offset of the node's image."),
    METADATA_APPLIED(
            "weir_metadata_followed_offset",
            "gauge",
            "Metadata offset that the node's partitions follow."),
    QUORUM_TERM("weir_quorum_current_term", "gauge", "Raft term of the metadata quorum."),
    QUORUM_COMMITTED(
            "weir_quorum_committed_index", "gauge", "Last committed index of the metadata log."),
    QUORUM_APPLIED("weir_quorum_applied_index", "gauge", "Last applied index of the metadata log."),
    CONTROLLER_ACTIVE(
            "weir_controller_active",
            "gauge",
            "1 where this node is the active controller, else 0."),
    CLUSTER_HEALTH(
            "weir_cluster_health_status",
            "gauge",
            "The cluster's health: 0 healthy, 1 degraded, 2 unhealthy. This and the next nine"
                    + " metrics are the result of the health evaluation on the active controller."
                    + " On other nodes, and whenever a value is unknown, it is NaN, never 0."),
    CLUSTER_FINDINGS(
            "weir_cluster_findings",
            "gauge",
            "Current health findings by `code` (`docs/health.md`), `severity` (`broken` or"
                    + " `degraded`) and `node` (empty unless the finding is about one). A series"
                    + " exists only while it has findings."),
    CLUSTER_UNAVAILABLE_VOTERS(
            "weir_cluster_unavailable_voters",
            "gauge",
            "Voters of the metadata quorum that are not in contact with the controller."),
    CLUSTER_SPARE_VOTERS(
            "weir_cluster_spare_voters",
            "gauge",
            "How many more voters can fail before the metadata quorum loses its majority."),
    CLUSTER_OFFLINE(
            "weir_cluster_offline_partitions",
            "gauge",
            "Partitions of the whole cluster that have no leader."),
    CLUSTER_UNDER_MIN_ISR(
            "weir_cluster_under_min_isr_partitions",
            "gauge",
            "Partitions that are led and take no writes with acks=all: fewer replicas are in sync"
                    + " than `min.insync.replicas` asks for."),
    CLUSTER_OUT_OF_SYNC(
            "weir_cluster_under_replicated_partitions",
            "gauge",
            "Partitions without a leader, or with a replica that is not in sync."),
    CLUSTER_FENCED(
            "weir_cluster_fenced_nodes",
            "gauge",
            "Nodes that the cluster knows and does not hear."),
    GROUP_MAX_LAG(
            "weir_group_max_lag_seconds",
            "gauge",
            "Age of the oldest unread record of the consumer group that is furthest behind,"
                    + " without abandoned groups. `weir explain cluster` names the group."),
    GROUPS_FALLING_BEHIND(
            "weir_groups_falling_behind",
            "gauge",
            "Consumer groups, without abandoned ones, whose lag grew in the last minute."),
    STORAGE_FREE(
            "weir_storage_free_bytes",
            "gauge",
            "Free room of the data directory that has the least, compared with its size. NaN if no"
                    + " file system responds."),
    STORAGE_SIZE("weir_storage_size_bytes", "gauge", "Size of the file system of that directory."),
    NODE_READY("weir_node_ready", "gauge", "1 while the node serves, else 0."),

    GC_OVERLOADED(
            "weir_node_gc_overloaded",
            "gauge",
            "1 from when garbage collection pauses take half of this node's time until it has"
                    + " recovered. Healthy nodes lead its partitions meanwhile."),

    LOGGING_DROPPED(
            "weir_logging_dropped_lines_total",
            "counter",
            "Log lines that were dropped because standard error was blocked, too slow or failing."),

    CLOCK_UNRELIABLE(
            "weir_node_clock_unreliable",
            "gauge",
            "1 while this node's clock cannot be right: it removes nothing for its age, and leads"
                    + " nothing that others can (docs/operations.md, Clocks).");

    private final String prometheusName;
    private final String kind;
    private final String description;

    NodeMetric(String prometheusName, String kind, String description) {
        this.prometheusName = prometheusName;
        this.kind = kind;
        this.description = description;
    }

    /// The name as `/metrics` shows it: `weir_<area>_<thing>_<unit>`, counters with `_total`.
    public String prometheusName() {
        return prometheusName;
    }

    /// `counter`, `gauge` or `histogram`.
    public String kind() {
        return kind;
    }

    /// What is counted, in Markdown.
    public String description() {
        return description;
    }

    /// The name without the suffix that the registry adds to its kind.
    String meterName() {
        return switch (kind) {
            case "counter" -> without("_total");
            case "histogram" -> without("_seconds");
            default -> prometheusName;
        };
    }

    private String without(String suffix) {
        return prometheusName.substring(0, prometheusName.length() - suffix.length());
    }
}
