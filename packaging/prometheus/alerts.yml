# Alerts for Weir clusters. Each has a section in docs/guides/runbook.md: its meaning, diagnosis and remedy.
#
# Give each cluster a job of its own, with a name that starts with "weir". In prometheus.yml:
#   rule_files: [alerts.yml]
#   scrape_configs:
#     - job_name: weir
#       static_configs: [{targets: ["node-1:9403", "node-2:9403", "node-3:9403"]}]    # each node's metrics.address
#       # With tls.dir, add these lines. The files are the profile of a user with DESCRIBE on the cluster, the topics and the groups (docs/guides/monitoring.md).
#       scheme: https
#       tls_config: {ca_file: weir/ca.crt, cert_file: weir/tls.crt, key_file: weir/tls.key}
#
# The cluster's metrics are the result of the health evaluation on the active controller (docs/guides/monitoring.md#health); other nodes show NaN.
# The first four rules fire when that result is missing. WeirClusterUnhealthy and WeirClusterDegraded cover all findings that have no
# rule of their own. Two nodes can report a group during a failover, so the rules take the maximum for each group. An alert shows
# "(hidden)" for a group that the scraper may not describe, or that metrics.max.series has left out.
groups:
  - name: weir
    rules:
      - alert: WeirClusterDown
        expr: max by (job) (up{job=~"weir.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ $labels.job }} can be scraped'
          runbook: docs/guides/runbook.md#weirclusterdown
      - alert: WeirTargetsMissing
        expr: >-
          absent(up{job=~"weir.*"})
          or (group by (job) (last_over_time(up{job=~"weir.*"}[1d])) unless group by (job) (up))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus has no targets for {{ or $labels.job "any job whose name starts with weir" }}'
          runbook: docs/guides/runbook.md#weirtargetsmissing
      - alert: WeirNoController
        expr: max by (job) (weir_controller_active) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has no active controller'
          runbook: docs/guides/runbook.md#weirnocontroller
      - alert: WeirHealthUnknown
        expr: max by (job) (weir_controller_active) == 1 unless on (job) (weir_cluster_health_status >= 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The controller of {{ $labels.job }} cannot evaluate its health'
          runbook: docs/guides/runbook.md#weirhealthunknown
      - alert: WeirPartitionsOffline
        expr: max by (job) (weir_cluster_offline_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Offline partitions: {{ $value }}. They cannot be read or written'
          runbook: docs/guides/runbook.md#weirpartitionsoffline
      - alert: WeirPartitionsUnderMinIsr
        expr: max by (job) (weir_cluster_under_min_isr_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions below min.insync.replicas: {{ $value }}. They reject acks=all writes'
          runbook: docs/guides/runbook.md#weirpartitionsunderminisr
      - alert: WeirCommittedRecordsTruncated
        expr: increase(weir_partition_committed_truncations_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} truncated committed records'
          runbook: docs/guides/runbook.md#weircommittedrecordstruncated
      - alert: WeirPossibleDataLoss
        expr: max by (job, code) (weir_cluster_findings{code=~"POSSIBLE_DATA_LOSS|QUORUM_RECOVERED"}) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} may have lost acknowledged records: {{ $labels.code }}'
          runbook: docs/guides/runbook.md#weirpossibledataloss
      - alert: WeirDiskFailed
        expr: max by (job, node) (weir_cluster_findings{code="DISK_FAILED"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A disk of node {{ $labels.node }} failed'
          runbook: docs/guides/runbook.md#weirdiskfailed
      - alert: WeirClusterUnhealthy
        expr: max by (job, code, node) (weir_cluster_findings{severity="broken", code!~"PARTITIONS_OFFLINE|PARTITIONS_UNDER_MIN_ISR|DISK_FAILED|REMOTE_LOG_CONFLICT"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} is unhealthy: {{ $labels.code }}'
          runbook: docs/guides/runbook.md#weirclusterunhealthy
      - alert: WeirQuorumAtRisk
        expr: max by (job) (weir_cluster_unavailable_voters > 0 and weir_cluster_spare_voters == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The metadata quorum of {{ $labels.job }} cannot lose another voter'
          runbook: docs/guides/runbook.md#weirquorumatrisk
      - alert: WeirNodeFenced
        expr: max by (job) (weir_cluster_fenced_nodes) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Fenced nodes: {{ $value }}'
          runbook: docs/guides/runbook.md#weirnodefenced
      - alert: WeirScrapeFailed
        expr: up{job=~"weir.*"} == 0 and on (job) (up == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          runbook: docs/guides/runbook.md#weirscrapefailed
      - alert: WeirPartitionsUnderReplicated
        expr: max by (job) (weir_cluster_under_replicated_partitions) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'Under-replicated partitions for 30 minutes: {{ $value }}'
          runbook: docs/guides/runbook.md#weirpartitionsunderreplicated
      - alert: WeirReassignmentBlocked
        expr: max by (job) (weir_cluster_reassignment_blocked_partitions) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Partitions whose reassignment has been blocked for 15 minutes: {{ $value }}'
          runbook: docs/guides/runbook.md#weirreassignmentblocked
      - alert: WeirReplicaAhead
        expr: max by (job, node) (weir_cluster_findings{code="REPLICAS_AHEAD"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} has committed records that their leaders lack'
          runbook: docs/guides/runbook.md#weirreplicaahead
      - alert: WeirDiskNearlyFull
        expr: max by (job, node) (weir_cluster_findings{code="DISK_NEARLY_FULL"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A disk of node {{ $labels.node }} is nearly full'
          runbook: docs/guides/runbook.md#weirdisknearlyfull
      - alert: WeirDiskFullWithinADay
        expr: predict_linear((weir_storage_free_bytes >= 0)[6h:1m], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'A disk of {{ $labels.instance }} will be full within a day at the current rate'
          runbook: docs/guides/runbook.md#weirdiskfullwithinaday
      - alert: WeirNodeStalled
        expr: max by (job, node) (weir_cluster_findings{code="NODE_STALLED"}) > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} has been stalled on disk I/O or a blocked thread for several seconds'
          runbook: docs/guides/runbook.md#weirnodestalled
      - alert: WeirRecordsCorrupt
        expr: max by (job, node) (weir_cluster_findings{code="REPLICAS_CORRUPT"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} has corrupt records that could not be repaired yet'
          runbook: docs/guides/runbook.md#weirrecordscorrupt
      - alert: WeirGroupLagging
        expr: max by (job, group) (weir_cluster_findings{code=~"GROUP_LAGGING|GROUP_WITHOUT_MEMBERS"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ or $labels.group "(hidden)" }} lags or has no members'
          runbook: docs/guides/runbook.md#weirgrouplagging
      - alert: WeirGroupMissedRecords
        expr: max by (job, group) (weir_cluster_findings{code="GROUP_RECORDS_REMOVED"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ or $labels.group "(hidden)" }} missed records because of retention or a deletion'
          runbook: docs/guides/runbook.md#weirgroupmissedrecords
      # Either the group is reported without its lag, or it is missing from a scrape that may lack groups.
      # A group without offsets, as after the deletion of its topic, has no lag to report.
      - alert: WeirGroupMetricsMissing
        expr: >-
          group by (job, group) (last_over_time(weir_group_lag_records[1h]))
          unless on (job, group) weir_group_lag_records
          unless on (job, group) (
            last_over_time(weir_group_members[1h]) unless on (job, group) weir_group_members
            and on (job) weir_metrics_groups_complete == 1
          )
          unless on (job, group) (
            weir_group_members unless on (job, group) weir_group_consumed_offsets
            unless on (job) weir_metrics_hidden_names{kind="topic"} > 0
          )
          and on (job) weir_controller_active == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The lag of group {{ $labels.group }} is no longer reported'
          runbook: docs/guides/runbook.md#weirgroupmetricsmissing
      - alert: WeirShareRecordOld
        expr: >-
          max by (job, group) (weir_group_lag_seconds and weir_queue_waiting_records) > 3600
          or on (job) max by (job) (weir_share_max_lag_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} has an unfinished record that is over an hour old'
          runbook: docs/guides/runbook.md#weirsharerecordold
      - alert: WeirShareRecordsFailing
        expr: max by (job, group) (weir_cluster_findings{code="SHARE_RECORDS_FAILING"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} has records that keep failing'
          runbook: docs/guides/runbook.md#weirsharerecordsfailing
      - alert: WeirShareRecordsDiscarded
        expr: max by (job, group) (weir_cluster_findings{code="SHARE_RECORDS_GIVEN_UP"}) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} has discarded records'
          runbook: docs/guides/runbook.md#weirsharerecordsdiscarded
      - alert: WeirDeadLettersFailing
        expr: max by (job, group) (weir_cluster_findings{code="DEAD_LETTERS_FAILING"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} cannot write to its dead-letter topic'
          runbook: docs/guides/runbook.md#weirdeadlettersfailing
      - alert: WeirShareRecordsExpiring
        expr: max by (job, group) (weir_cluster_findings{code="GROUP_RECORDS_EXPIRING"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} will soon lose unfinished records to retention'
          runbook: docs/guides/runbook.md#weirsharerecordsexpiring
      - alert: WeirShareRecordsRemoved
        expr: max by (job, group) (weir_cluster_findings{code="SHARE_RECORDS_REMOVED"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Share group {{ or $labels.group "(hidden)" }} lost unfinished records to retention or truncation'
          runbook: docs/guides/runbook.md#weirsharerecordsremoved
      - alert: WeirRemoteReadFailing
        expr: max by (job, node) (weir_cluster_findings{code="REMOTE_READ_FAILING"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot read records from the object store'
          runbook: docs/guides/runbook.md#weirremotereadfailing
      - alert: WeirRemoteUploadStuck
        expr: max by (job, node) (weir_cluster_findings{code="REMOTE_UPLOAD_STUCK"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot upload records to the object store'
          runbook: docs/guides/runbook.md#weirremoteuploadstuck
      - alert: WeirRemoteLogConflict
        expr: max by (job, node) (weir_cluster_findings{code="REMOTE_LOG_CONFLICT"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The object store contradicts the metadata on node {{ $labels.node }}'
          runbook: docs/guides/runbook.md#weirremotelogconflict
      - alert: WeirRemoteRecordsLost
        expr: max by (job, node) (weir_cluster_findings{code="REMOTE_RECORDS_LOST"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} found that the object store lacks records'
          runbook: docs/guides/runbook.md#weirremoterecordslost
      - alert: WeirRemoteCleanupStuck
        expr: max by (job, node) (weir_cluster_findings{code="REMOTE_CLEANUP_STUCK"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot delete objects from the object store'
          runbook: docs/guides/runbook.md#weirremotecleanupstuck
      - alert: WeirClockUnreliable
        expr: max by (job, node) (weir_cluster_findings{code="CLOCK_UNRELIABLE"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of node {{ $labels.node }} is unreliable'
          runbook: docs/guides/runbook.md#weirclockunreliable
      - alert: WeirCertificateExpiring
        expr: max by (job, node) (weir_cluster_findings{code="CERTIFICATE_EXPIRING"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of node {{ $labels.node }} expires soon or has expired'
          runbook: docs/guides/runbook.md#weircertificateexpiring
      - alert: WeirGcOverloaded
        expr: max by (job, node) (weir_cluster_findings{code="GC_OVERLOADED"}) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} spends too much time in garbage collection pauses'
          runbook: docs/guides/runbook.md#weirgcoverloaded
      - alert: WeirLimitNearlyReached
        expr: max by (job, node) (weir_cluster_findings{code="LIMIT_NEARLY_REACHED"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} uses 80% or more of one of its limits'
          runbook: docs/guides/runbook.md#weirlimitnearlyreached
      - alert: WeirConnectionsRejected
        expr: increase(weir_connection_rejections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has reached its connection limit and rejects new connections'
          runbook: docs/guides/runbook.md#weirconnectionsrejected
      - alert: WeirClusterDegraded
        expr: >-
          max by (job, code, node, group) (weir_cluster_findings{severity="degraded",
          code!~"NODE_DOWN|PARTITIONS_UNDER_REPLICATED|REASSIGNMENTS_BLOCKED|POSSIBLE_DATA_LOSS|QUORUM_RECOVERED|REPLICAS_AHEAD|DISK_NEARLY_FULL|NODE_STALLED|REPLICAS_CORRUPT|GROUP_LAGGING|GROUP_WITHOUT_MEMBERS|GROUP_RECORDS_REMOVED|DEAD_LETTERS_FAILING|SHARE_RECORDS_FAILING|SHARE_RECORDS_GIVEN_UP|GROUP_RECORDS_EXPIRING|SHARE_RECORDS_REMOVED|REMOTE_READ_FAILING|REMOTE_UPLOAD_STUCK|REMOTE_RECORDS_LOST|REMOTE_CLEANUP_STUCK|CLOCK_UNRELIABLE|CERTIFICATE_EXPIRING|GC_OVERLOADED|LIMIT_NEARLY_REACHED"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} is degraded: {{ $labels.code }}{{ with $labels.group }} in group {{ . }}{{ end }}'
          runbook: docs/guides/runbook.md#weirclusterdegraded
