// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

/// The metrics of a node and of the cluster as a whole, apart from those of the JVM and Ratis.
/// Names follow the pattern `weir_<area>_<thing>_<unit>`.
///
/// `docs/reference/metrics.md` is generated from this list, and a test checks that the page and the
/// registry match it.
public enum NodeMetric implements MetricDefinition {
    PRODUCE_REQUESTS(
            "weir_produce_requests_total",
            "counter",
            "Produce requests that this node received from clients."),
    PRODUCE_BYTES(
            "weir_produce_received_bytes_total",
            "counter",
            "Size of the produce requests that this node received from clients."),
    PRODUCE_RECORDS(
            "weir_produce_records_total",
            "counter",
            "Records that this node stored and acknowledged as the partition leader, including"
                    + " duplicates from retries."),
    PRODUCE_FORWARDED(
            "weir_produce_forwarded_records_total",
            "counter",
            "Records that this node forwarded to a leader on another node and that were stored"
                    + " there. The leader also counts them as produced records."),
    PRODUCE_BUDGET_WAITS(
            "weir_produce_budget_waits_total",
            "counter",
            "Produce requests that had to wait for memory because the `in.flight.memory.percent`"
                    + " limit was reached."),
    PRODUCE_BUDGET_USED(
            "weir_produce_budget_used_bytes",
            "gauge",
            "Memory held by produce requests from clients. Requests that wait for memory are"
                    + " excluded."),
    FORWARDED_BUDGET_USED(
            "weir_produce_forwarded_budget_used_bytes",
            "gauge",
            "Memory held by produce requests that other nodes forwarded to this node."),
    REQUEST_BUDGET_USED(
            "weir_request_budget_used_bytes",
            "gauge",
            "Memory held by requests other than produce requests, from clients and other nodes."),
    FETCH_MEMORY_USED(
            "weir_fetch_memory_used_bytes",
            "gauge",
            "Memory held by records that have been read for consumers but not yet sent."),
    FETCH_MEMORY_WAITS(
            "weir_fetch_memory_waits_total",
            "counter",
            "Fetches that had to wait because other consumers held all of the fetch memory."),
    FETCH_MEMORY_REVOCATIONS(
            "weir_fetch_memory_revocations_total",
            "counter",
            "Times that fetch memory was reclaimed from a consumer that had stopped reading."
                    + " Other consumers were waiting for it."),
    RESPONSE_MEMORY_USED(
            "weir_response_memory_used_bytes",
            "gauge",
            "Memory held by large responses that carry no records, such as metadata. They hold it"
                    + " while they are built or wait to be sent."),
    RESPONSE_MEMORY_REJECTIONS(
            "weir_response_memory_rejections_total",
            "counter",
            "Responses that were dropped because they did not fit into the memory for responses."),
    LIMIT_USED(
            "weir_limit_used",
            "gauge",
            "Use of each limit that `weir cluster limits` shows for this node, by `limit` and"
                    + " `unit` (`count` or `bytes`)."),
    LIMIT_CAPACITY(
            "weir_limit_capacity",
            "gauge",
            "The value of `weir_limit_used` at which the limit takes effect, with the same"
                    + " labels."),
    GROUP_MEMORY_USED(
            "weir_group_memory_used_bytes",
            "gauge",
            "Estimated heap usage of the consumer groups that this node coordinates."),
    GROUP_MEMORY_LIMIT(
            "weir_group_memory_limit_bytes",
            "gauge",
            "Limit on the heap usage of the consumer groups that this node coordinates. It is"
                    + " divided equally among the partitions of `__consumer_offsets` that the node"
                    + " leads."),
    SHARE_GROUPS(
            "weir_share_groups",
            "gauge",
            "Share groups that this node coordinates. All `weir_share_*` metrics"
                    + " cover these groups, and are NaN while unknown."),
    SHARE_UNFINISHED(
            "weir_share_unfinished_records",
            "gauge",
            "Records that share groups have examined and not finished, by `state`: "
                    + "`available`, `blocked`, `acquired`, `delayed` or `archiving`."),
    SHARE_FAILING(
            "weir_share_failing_records",
            "gauge",
            "Unfinished records that keep failing, and that their share group keeps retrying."),
    SHARE_FINISHED(
            "weir_share_finished_records",
            "gauge",
            "Records that share groups have finished, by `outcome`: `accepted`, "
                    + "`dead_lettered`, `discarded` or `removed`. It falls when a group is "
                    + "reset, is deleted or moves to another node."),
    SHARE_LAG(
            "weir_share_lag_records",
            "gauge",
            "Records that share groups have yet to finish, including those not "
                    + "examined yet. Measured every 30 seconds."),
    SHARE_MAX_LAG(
            "weir_share_max_lag_seconds",
            "gauge",
            "Age of the oldest record that a share group has yet to finish. Measured "
                    + "every 30 seconds."),
    TRANSACTION_COMMITS(
            "weir_transaction_commits_total",
            "counter",
            "Transactions that this node committed as their coordinator."),
    TRANSACTION_ABORTS(
            "weir_transaction_aborts_total",
            "counter",
            "Transactions that this node aborted at the request of their application or an"
                    + " operator."),
    TRANSACTION_TIMEOUTS(
            "weir_transaction_timeouts_total",
            "counter",
            "Transactions that this node aborted because they timed out, or because the group"
                    + " member that committed offsets in them was gone."),
    TRANSACTIONAL_IDS(
            "weir_transaction_coordinated_ids",
            "gauge",
            "Transactional ids that this node coordinates. The gauges of transactions are updated"
                    + " every 2 seconds."),
    TRANSACTIONS_OPEN(
            "weir_transaction_open_transactions",
            "gauge",
            "Open transactions that this node coordinates. Those that last less than 200 ms may not"
                    + " be counted."),
    TRANSACTIONS_ENDING(
            "weir_transaction_ending_transactions",
            "gauge",
            "Transactional ids with an outcome that a partition has not acknowledged yet. A value"
                    + " that stays high indicates a partition that cannot be written."),
    TRANSACTION_OLDEST_OPEN(
            "weir_transaction_oldest_open_seconds",
            "gauge",
            "Age of the oldest open transaction that this node coordinates, or 0 if there is none."
                    + " Readers of committed records wait for it."),
    TRANSACTION_MEMORY_USED(
            "weir_transaction_memory_used_bytes",
            "gauge",
            "Estimated heap usage of the transactional ids that this node coordinates."),
    SCHEMA_CHANGES(
            "weir_schema_changes_total",
            "counter",
            "Changes that this node wrote as the coordinator of the schema registry."),
    SCHEMA_LOAD_FAILURES(
            "weir_schema_load_failures_total",
            "counter",
            "Failed attempts to load a schema into this node's cache, or to refresh it."),
    PRODUCER_STATE_USED(
            "weir_producer_state_used_bytes",
            "gauge",
            "Estimated heap usage of the producer state of this node's replicas."),
    PRODUCER_STATE_LIMIT(
            "weir_producer_state_limit_bytes",
            "gauge",
            "Limit on the heap usage of the producer state of this node's replicas."),
    FETCH_RESPONSES(
            "weir_fetch_responses_total",
            "counter",
            "Fetch responses with record batches that this node read from its own replicas."),
    FETCH_BYTES(
            "weir_fetch_sent_bytes_total",
            "counter",
            "Size of the record batches that this node read from its own replicas and sent in"
                    + " fetch responses."),
    QUOTA_THROTTLED_REQUESTS(
            "weir_quota_throttled_requests_total",
            "counter",
            "Requests and fetch responses that exceeded a client quota, by `quota`. The label is"
                    + " the quota's key, such as `producer_byte_rate`."),
    QUOTA_THROTTLE_TIME(
            "weir_quota_throttle_time_seconds_total",
            "counter",
            "Time for which clients were throttled, by `quota`. Clients that share a quota count"
                    + " once. The label is the quota's key, such as `producer_byte_rate`."),
    CONSUME_SKIPPED(
            "weir_consume_skipped_batches_total",
            "counter",
            "Corrupt batches that `Consume` streams skipped because `skip_corrupt` was set. The"
                    + " affected groups never receive their records."),
    FETCH_FORWARDED(
            "weir_fetch_forwarded_bytes_total",
            "counter",
            "Size of the record batches that this node relayed to consumers from other nodes."
                    + " Those nodes also count them as sent bytes."),
    REQUEST_ERRORS(
            "weir_request_errors_total",
            "counter",
            "Client requests that failed with an error, by `api` and `reason`. The reasons are"
                    + " listed in `docs/reference/errors.md`."),
    ACL_DENIALS(
            "weir_acl_denials_total",
            "counter",
            "Operations that the ACLs denied. A request counts once for each denied topic,"
                    + " partition or group. Entries that a list omits do not count."),
    STREAMS(
            "weir_streams_open",
            "gauge",
            "Open client streams, by `api`: `produce`, `fetch`, `group`, `transaction` or"
                    + " `watch`."),
    CONNECTIONS("weir_connections_open", "gauge", "Open client connections."),
    NODE_CONNECTIONS(
            "weir_internal_connections_open",
            "gauge",
            "Open connections on the internal listener. They include this node's connections to"
                    + " itself."),
    CONNECTION_REJECTIONS(
            "weir_connection_rejections_total",
            "counter",
            "Client connections that were closed because `max.connections`, or a user's share of"
                    + " it, was reached."),
    TLS_EXPIRY(
            "weir_tls_certificate_expiry_timestamp_seconds",
            "gauge",
            "End of validity of the certificates in use, in seconds since the epoch, by"
                    + " `certificate`: `node`, its issuer `ca`, or `client` for `client.tls.dir`."
                    + " Exported only with `tls.dir`."),
    TLS_RELOAD_FAILING(
            "weir_tls_reload_failing",
            "gauge",
            "1 while the files in `tls.dir` or `client.tls.dir` are invalid and the node uses the"
                    + " previous ones, otherwise 0. Exported only with `tls.dir`."),
    CONNECTIONS_REFUSED(
            "weir_connections_refused_total",
            "counter",
            "Connections that were refused or closed because of TLS, a limit or abuse, by"
                    + " `listener` and `cause`. The node's log describes the cause."),
    KAFKA_CONNECTIONS(
            "weir_kafka_open_connections",
            "gauge",
            "Open client connections that use the Kafka protocol. They are also counted as client"
                    + " connections."),
    KAFKA_REQUESTS(
            "weir_kafka_requests_total",
            "counter",
            "Kafka protocol requests, by `request`. The label is the Kafka API name in lower"
                    + " case, such as `produce` or `fetch`."),
    AUDIT_DROPPED(
            "weir_audit_dropped_events_total",
            "counter",
            "Events that are missing from the audit log, because too many were waiting"
                    + " to be written."),
    KAFKA_CLOSED(
            "weir_kafka_closed_connections_total",
            "counter",
            "Kafka protocol connections that this node closed, by `cause`. The causes are"
                    + " `request` (a request could not be parsed or responded to), `idle` (the"
                    + " client neither sent requests nor read responses), `slow_request` (a"
                    + " request arrived too slowly), `authentication` (the client did not log"
                    + " in), `credentials_expired` (its session, certificate, token or password"
                    + " has ended), or `internal_error` (see the node's log)."),
    LOGINS(
            "weir_authentication_logins_total",
            "counter",
            "Successful logins, by `mechanism`. A connection counts once for each credential, and"
                    + " again when it re-authenticates."),
    LOGIN_FAILURES(
            "weir_authentication_failures_total",
            "counter",
            "Refused logins, by `mechanism` and `cause`. See Authentication in"
                    + " `docs/guides/security.md`."),
    REMOTE_LOG_SIZE(
            "weir_remote_log_bytes",
            "gauge",
            "Size of the records in the object store, for the partitions that this node leads."),
    REMOTE_LOCAL_SIZE(
            "weir_remote_local_log_bytes",
            "gauge",
            "Size of the local logs of the tiered partitions that this node leads."),
    REMOTE_UPLOAD_BACKLOG(
            "weir_remote_upload_backlog_bytes",
            "gauge",
            "Estimated size of the records that wait for an upload, for the partitions that this"
                    + " node leads."),
    REMOTE_UPLOADED(
            "weir_remote_uploaded_bytes_total",
            "counter",
            "Size of the objects that this node has written to the object store."),
    REMOTE_REQUESTS(
            "weir_remote_requests_total",
            "counter",
            "Requests to the object store, by `operation`: `put`, `get`, `list`, `delete` or"
                    + " `copy`."),
    REMOTE_FAILURES(
            "weir_remote_request_failures_total",
            "counter",
            "Requests that the object store did not answer, failed or denied, by `operation`."),
    REPLICATION_SENT(
            "weir_replication_sent_bytes_total",
            "counter",
            "Size of the record batches that this node sent to followers."),
    REPLICATION_RECEIVED(
            "weir_replication_received_bytes_total",
            "counter",
            "Size of the record batches that this node received from leaders."),
    CATCHUP_SENT(
            "weir_replication_catchup_sent_bytes_total",
            "counter",
            "The part of `weir_replication_sent_bytes_total` that counted toward the catch-up"
                    + " throttle."),
    CATCHUP_RECEIVED(
            "weir_replication_catchup_received_bytes_total",
            "counter",
            "The part of `weir_replication_received_bytes_total` that counted toward the catch-up"
                    + " throttle."),
    CATCHUP_SEND_LIMIT(
            "weir_replication_catchup_send_limit_bytes_per_second",
            "gauge",
            "The limit of the catch-up traffic that this node sends; 2^63-1 if it is unlimited."),
    CATCHUP_RECEIVE_LIMIT(
            "weir_replication_catchup_receive_limit_bytes_per_second",
            "gauge",
            "The limit of the catch-up traffic that this node receives; 2^63-1 if it is"
                    + " unlimited."),
    REPLICATION_LINKS(
            "weir_replication_open_links",
            "gauge",
            "Open replication streams between this node and others. Each pair of nodes has up to"
                    + " two per direction: one for in-sync replicas and one for replicas that are"
                    + " catching up."),
    REPLICATION_BREAKS(
            "weir_replication_broken_links_total",
            "counter",
            "Replication streams that ended. A stream is reopened when a partition needs it."),
    REPLICATION_BUDGET_USED(
            "weir_replication_budget_used_bytes",
            "gauge",
            "Memory held by record batches that were received from leaders and not yet written."),
    FLUSHES(
            "weir_flush_duration_seconds",
            "histogram",
            "Time taken by one flush to disk: of the journal, or of one partition's log. The"
                    + " histogram's count is the number of flushes."),
    JOURNAL_WRITES(
            "weir_journal_writes_total",
            "counter",
            "Writes to the journals of this node's data directories. Each takes one flush."),
    JOURNAL_ENTRIES(
            "weir_journal_entries_total",
            "counter",
            "Flushes of partitions that were served by a write to a journal."),
    JOURNAL_REFUSED(
            "weir_journal_refused_entries_total",
            "counter",
            "Small flushes that went to a partition's own files, because the journal or the disk"
                    + " was full. A rising value means that the disk cannot keep up."),
    JOURNAL_USED(
            "weir_journal_used_bytes",
            "gauge",
            "Size of the journal entries that a restart after a crash would replay. The limit is"
                    + " 128 MiB for each data directory."),
    FLUSH_OLDEST(
            "weir_flush_oldest_seconds",
            "gauge",
            "Age of the oldest flush that is still in progress, or 0 if there is none."),
    WORK_OLDEST(
            "weir_node_work_oldest_seconds",
            "gauge",
            "Age of this node's oldest unfinished flush or queued task. A growing value indicates a"
                    + " hung disk or an overloaded machine."),
    PARTITIONS("weir_partitions_hosted", "gauge", "Partitions that have a replica on this node."),
    PARTITIONS_LEADING("weir_partitions_leading", "gauge", "Partitions that this node leads."),
    PARTITIONS_OFFLINE(
            "weir_partitions_offline",
            "gauge",
            "Replicas on this node that are offline and reject all requests."),
    PARTITIONS_AHEAD(
            "weir_partitions_ahead",
            "gauge",
            "Replicas on this node that have committed records that their leader lacks. Such a"
                    + " replica keeps the records and stops replicating; see `weir explain"
                    + " partition`."),
    PARTITION_COMMITTED_TRUNCATIONS(
            "weir_partition_committed_truncations_total",
            "counter",
            "Times that a replica on this node truncated records that it knew to be committed. Only"
                    + " an unclean leader election should cause this."),
    DIRECTORY_FAILED(
            "weir_storage_failed_directories",
            "gauge",
            "Data directories of this node that have failed or are missing, and accept no writes."),
    OPEN_FILES(
            "weir_storage_open_files",
            "gauge",
            "Open partition files. Idle files are closed, and at the limit the least recently used"
                    + " file is closed."),
    SCRUBBED(
            "weir_scrub_checked_bytes_total",
            "counter",
            "Bytes of stored records that the background scrubber has checked for corruption."),
    SCRUB_OLDEST(
            "weir_scrub_oldest_check_seconds",
            "gauge",
            "Time since the scrubber last checked the least recently checked segment. A segment"
                    + " that has not been checked yet counts from the node's start."),
    CORRUPT_RANGES(
            "weir_scrub_corrupt_ranges_total",
            "counter",
            "Corrupt ranges, of a few KiB each, that were found in stored records. An increase may"
                    + " indicate a failing disk."),
    REPAIRED_RANGES(
            "weir_scrub_repaired_ranges_total",
            "counter",
            "Corrupt ranges that were repaired with records from other replicas."),
    CORRUPT_PARTITIONS(
            "weir_scrub_corrupt_partitions",
            "gauge",
            "Replicas on this node with known corruption that has not been repaired yet."),
    COMPACTION_BACKLOG(
            "weir_compaction_backlog_bytes",
            "gauge",
            "Size of the segments in the open logs of this node that are due for compaction."),
    METADATA_OFFSET(
            "weir_metadata_image_offset",
            "gauge",
            "Offset of the latest cluster metadata that this node has."),
    FEATURE_LEVEL(
            "weir_metadata_feature_level",
            "gauge",
            "Feature level of the cluster according to this node's metadata. `weir cluster upgrade"
                    + " --finalize` raises it."),
    METADATA_APPLIED(
            "weir_metadata_followed_offset",
            "gauge",
            "Offset of the latest cluster metadata that has been applied to this node's replicas."),
    QUORUM_TERM(
            "weir_quorum_current_term",
            "gauge",
            "Current Raft term of the metadata quorum, as known to this node."),
    QUORUM_COMMITTED(
            "weir_quorum_committed_index", "gauge", "Last committed index of the metadata log."),
    QUORUM_APPLIED("weir_quorum_applied_index", "gauge", "Last applied index of the metadata log."),
    CONTROLLER_ACTIVE(
            "weir_controller_active",
            "gauge",
            "1 if this node is the active controller, otherwise 0."),
    CLUSTER_HEALTH(
            "weir_cluster_health_status",
            "gauge",
            "Cluster health: 0 is healthy, 1 is degraded, 2 is unhealthy. Only the active"
                + " controller reports the cluster metrics and the two consumer lag metrics. On"
                + " other nodes, or if the value is unknown, these metrics are NaN rather than 0."),
    CLUSTER_FINDINGS(
            "weir_cluster_findings",
            "gauge",
            "Current health findings (problems), by `code` (see `docs/reference/codes.md`),"
                + " `severity` (`broken` or `degraded`), and the `node` or `group` if the finding"
                + " is about one. A series exists only while it has findings."),
    CLUSTER_UNAVAILABLE_VOTERS(
            "weir_cluster_unavailable_voters",
            "gauge",
            "Voters of the metadata quorum that are not in contact with the controller."),
    CLUSTER_SPARE_VOTERS(
            "weir_cluster_spare_voters",
            "gauge",
            "Number of additional voters that can fail before the metadata quorum loses its"
                    + " majority."),
    CLUSTER_OFFLINE(
            "weir_cluster_offline_partitions",
            "gauge",
            "Partitions in the cluster that have no leader."),
    CLUSTER_UNDER_MIN_ISR(
            "weir_cluster_under_min_isr_partitions",
            "gauge",
            "Partitions in the cluster that have a leader but fewer in-sync replicas than"
                    + " `min.insync.replicas`. They reject writes with acks=all."),
    CLUSTER_OUT_OF_SYNC(
            "weir_cluster_under_replicated_partitions",
            "gauge",
            "Partitions in the cluster that have no leader, or fewer in-sync replicas than their"
                + " replication factor. A new replica that a reassignment is still copying does not"
                + " count as missing."),
    CLUSTER_REASSIGNING(
            "weir_cluster_reassigning_partitions",
            "gauge",
            "Partitions in the cluster whose reassignment is queued, running or blocked."),
    CLUSTER_REASSIGNMENT_BLOCKED(
            "weir_cluster_reassignment_blocked_partitions",
            "gauge",
            "Partitions in the cluster whose reassignment cannot finish until a node returns or an"
                    + " operator acts."),
    CLUSTER_FENCED(
            "weir_cluster_fenced_nodes",
            "gauge",
            "Registered nodes that the controller has fenced, usually because they are down or"
                    + " unreachable."),
    GROUP_MAX_LAG(
            "weir_group_max_lag_seconds",
            "gauge",
            "Time lag of the consumer group that is furthest behind: the age of its oldest"
                + " unconsumed record. Abandoned groups are excluded. `weir explain cluster` names"
                + " the group."),
    GROUPS_FALLING_BEHIND(
            "weir_groups_falling_behind",
            "gauge",
            "Consumer groups whose lag grew in the last minute, excluding abandoned groups."),
    GROUP_MISSED_RECORDS(
            "weir_group_missed_records",
            "gauge",
            "Offsets that left the log before a consumer group had committed them, summed over all"
                    + " groups, with or without members. An acknowledgement, a reset or the group's"
                    + " deletion lowers it."),
    STORAGE_FREE(
            "weir_storage_free_bytes",
            "gauge",
            "Free space in this node's fullest data directory. That is the one with the lowest"
                    + " percentage free. NaN if no file system responds."),
    STORAGE_SIZE(
            "weir_storage_size_bytes",
            "gauge",
            "Size of the file system that holds this node's fullest data directory."),
    NODE_READY(
            "weir_node_ready", "gauge", "1 if this node is ready to serve clients, otherwise 0."),

    GC_OVERLOADED(
            "weir_node_gc_overloaded",
            "gauge",
            "1 while this node is overloaded by garbage collection, otherwise 0. The overload"
                + " begins when pauses take half of the node's time, and lasts until the node has"
                + " recovered. Meanwhile, its leaderships move to healthy nodes where possible."),

    REMOTE_CACHE_BYTES(
            "weir_remote_cache_bytes",
            "gauge",
            "Memory of the records from tiered storage that are cached or being downloaded."),
    REMOTE_QUEUED_DOWNLOADS(
            "weir_remote_queued_downloads",
            "gauge",
            "Downloads from tiered storage that wait for a thread, for the cache or for the rate"
                    + " limit."),
    LOGGING_DROPPED(
            "weir_logging_dropped_lines_total",
            "counter",
            "Log lines that were dropped because standard error was blocked, too slow or failing."),

    CLOCK_UNRELIABLE(
            "weir_node_clock_unreliable",
            "gauge",
            "1 while this node's clock is unreliable, otherwise 0. Meanwhile, the node suspends"
                + " time-based retention, and its leaderships move to other nodes where possible."
                + " See Clocks in `docs/guides/operations.md`.");

    private final String prometheusName;
    private final String kind;
    private final String description;

    NodeMetric(String prometheusName, String kind, String description) {
        this.prometheusName = prometheusName;
        this.kind = kind;
        this.description = description;
    }

    @Override
    public String prometheusName() {
        return prometheusName;
    }

    @Override
    public String kind() {
        return kind;
    }

    @Override
    public String description() {
        return description;
    }
}
