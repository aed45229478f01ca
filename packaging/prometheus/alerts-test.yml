# promtool test rules alerts-test.yml: checks that each alert fires after its condition occurs, and not before.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: WeirClusterDown
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="node-1"}', values: '1 0x80'}
      - {series: 'up{job="weir",instance="node-2"}', values: '1 0x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirClusterDown, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirClusterDown
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirclusterdown
              summary: 'No node of weir can be scraped'
  - name: WeirTargetsMissing
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="node-1"}', values: '1 stale'}
      - {series: 'up{job="weir-staging",instance="other"}', values: '1x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirTargetsMissing, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirTargetsMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirtargetsmissing
              summary: 'Prometheus has no targets for weir'
  - name: WeirNoController
    interval: 1m
    input_series:
      - {series: 'weir_controller_active{job="weir",instance="node-1"}', values: '1 0x80'}
      - {series: 'weir_controller_active{job="weir-staging",instance="other"}', values: '1x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirNoController, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirNoController
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirnocontroller
              summary: 'weir has no active controller'
  - name: WeirHealthUnknown
    interval: 1m
    input_series:
      - {series: 'weir_controller_active{job="weir",instance="node-1"}', values: '1x81'}
      - {series: 'weir_cluster_health_status{job="weir",instance="node-1"}', values: '0 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'weir_controller_active{job="weir-staging",instance="other"}', values: '1x81'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirHealthUnknown, exp_alerts: []}
      - eval_time: 5m
        alertname: WeirHealthUnknown
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirhealthunknown
              summary: 'The controller of weir cannot evaluate its health'
  - name: WeirPartitionsOffline
    interval: 1m
    input_series:
      - {series: 'weir_cluster_offline_partitions{job="weir",instance="node-1"}', values: '0 3x80'}
      - {series: 'weir_cluster_offline_partitions{job="weir",instance="node-2"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'weir_cluster_offline_partitions{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirPartitionsOffline, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirPartitionsOffline
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirpartitionsoffline
              summary: 'Offline partitions: 3. They cannot be read or written'
  - name: WeirPartitionsUnderMinIsr
    interval: 1m
    input_series:
      - {series: 'weir_cluster_under_min_isr_partitions{job="weir",instance="node-1"}', values: '0 3x80'}
      - {series: 'weir_cluster_under_min_isr_partitions{job="weir",instance="node-2"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'weir_cluster_under_min_isr_partitions{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirPartitionsUnderMinIsr, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirPartitionsUnderMinIsr
        exp_alerts:
          - exp_labels: {severity: critical, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirpartitionsunderminisr
              summary: 'Partitions below min.insync.replicas: 3. They reject acks=all writes'
  - name: WeirCommittedRecordsTruncated
    interval: 1m
    input_series:
      - {series: 'weir_partition_committed_truncations_total{job="weir",instance="node-1"}', values: '0 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirCommittedRecordsTruncated, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirCommittedRecordsTruncated
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, instance: node-1}
            exp_annotations:
              runbook: docs/guides/runbook.md#weircommittedrecordstruncated
              summary: 'node-1 truncated committed records'
  - name: WeirPossibleDataLoss
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="POSSIBLE_DATA_LOSS",severity="degraded",node=""}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirPossibleDataLoss, exp_alerts: []}
      - {eval_time: 13m, alertname: WeirClusterDegraded, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirPossibleDataLoss
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, code: POSSIBLE_DATA_LOSS}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirpossibledataloss
              summary: 'weir may have lost acknowledged records: POSSIBLE_DATA_LOSS'
  - name: WeirDiskFailed
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="DISK_FAILED",severity="broken",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskFailed, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirDiskFailed
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirdiskfailed
              summary: 'A disk of node 2 failed'
  - name: WeirClusterUnhealthy
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="DISK_FULL",severity="broken",node="2"}', values: '_ 1x80'}
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="PARTITIONS_OFFLINE",severity="broken",node=""}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirClusterUnhealthy, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirClusterUnhealthy
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, node: '2', code: DISK_FULL}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirclusterunhealthy
              summary: 'weir is unhealthy: DISK_FULL'
  - name: WeirQuorumAtRisk
    interval: 1m
    input_series:
      - {series: 'weir_cluster_unavailable_voters{job="weir",instance="node-1"}', values: '0 1x80'}
      - {series: 'weir_cluster_spare_voters{job="weir",instance="node-1"}', values: '1 0x80'}
      - {series: 'weir_cluster_unavailable_voters{job="weir-dev",instance="single"}', values: '0x81'}
      - {series: 'weir_cluster_spare_voters{job="weir-dev",instance="single"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirQuorumAtRisk, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirquorumatrisk
              summary: 'The metadata quorum of weir cannot lose another voter'
  - name: WeirNodeFenced
    interval: 1m
    input_series:
      - {series: 'weir_cluster_fenced_nodes{job="weir",instance="node-1"}', values: '0 3x80'}
      - {series: 'weir_cluster_fenced_nodes{job="weir",instance="node-2"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'weir_cluster_fenced_nodes{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirNodeFenced, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirNodeFenced
        exp_alerts:
          - exp_labels: {severity: warning, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirnodefenced
              summary: 'Fenced nodes: 3'
  - name: WeirScrapeFailed
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="node-1"}', values: '1 0x80'}
      - {series: 'up{job="weir",instance="node-2"}', values: '1x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirScrapeFailed, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirScrapeFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, instance: node-1}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirscrapefailed
              summary: 'node-1 cannot be scraped'
  - name: WeirPartitionsUnderReplicated
    interval: 1m
    input_series:
      - {series: 'weir_cluster_under_replicated_partitions{job="weir",instance="node-1"}', values: '0 3x80'}
      - {series: 'weir_cluster_under_replicated_partitions{job="weir",instance="node-2"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'weir_cluster_under_replicated_partitions{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirPartitionsUnderReplicated, exp_alerts: []}
      - eval_time: 33m
        alertname: WeirPartitionsUnderReplicated
        exp_alerts:
          - exp_labels: {severity: warning, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirpartitionsunderreplicated
              summary: 'Under-replicated partitions for 30 minutes: 3'
  - name: WeirReassignmentBlocked
    interval: 1m
    input_series:
      - {series: 'weir_cluster_reassignment_blocked_partitions{job="weir",instance="node-1"}', values: '0 3x80'}
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REASSIGNMENTS_BLOCKED",severity="degraded",node=""}', values: '_ 1x80'}
      - {series: 'weir_cluster_reassigning_partitions{job="weir-staging",instance="other"}', values: '500x81'}
      - {series: 'weir_cluster_reassignment_blocked_partitions{job="weir-staging",instance="other"}', values: '0x81'}
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirReassignmentBlocked, exp_alerts: []}
      - {eval_time: 20m, alertname: WeirClusterDegraded, exp_alerts: []}
      - eval_time: 20m
        alertname: WeirReassignmentBlocked
        exp_alerts:
          - exp_labels: {severity: warning, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirreassignmentblocked
              summary: 'Partitions whose reassignment has been blocked for 15 minutes: 3'
  - name: WeirReplicaAhead
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REPLICAS_AHEAD",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirReplicaAhead, exp_alerts: []}
      - eval_time: 13m
        alertname: WeirReplicaAhead
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirreplicaahead
              summary: 'Node 2 has committed records that their leaders lack'
  - name: WeirDiskNearlyFull
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="DISK_NEARLY_FULL",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskNearlyFull, exp_alerts: []}
      - eval_time: 13m
        alertname: WeirDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirdisknearlyfull
              summary: 'A disk of node 2 is nearly full'
  - name: WeirDiskFullWithinADay
    interval: 1m
    input_series:
      - {series: 'weir_storage_free_bytes{job="weir",instance="node-1"}', values: '1000 999 NaN 997-1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskFullWithinADay, exp_alerts: []}
      - eval_time: 63m
        alertname: WeirDiskFullWithinADay
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, instance: node-1}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirdiskfullwithinaday
              summary: 'A disk of node-1 will be full within a day at the current rate'
  - name: WeirNodeStalled
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="NODE_STALLED",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirNodeStalled, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirNodeStalled
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirnodestalled
              summary: 'Node 2 has been stalled on disk I/O or a blocked thread for several seconds'
  - name: WeirRecordsCorrupt
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REPLICAS_CORRUPT",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirRecordsCorrupt, exp_alerts: []}
      - eval_time: 13m
        alertname: WeirRecordsCorrupt
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirrecordscorrupt
              summary: 'Node 2 has corrupt records that could not be repaired yet'
  - name: WeirGroupLagging
    interval: 1m
    input_series:
      # Two controllers overlap, and the scraper may not describe two other groups.
      - {series: 'weir_cluster_findings{job="weir",instance="node-2",code="GROUP_LAGGING",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GROUP_LAGGING",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GROUP_WITHOUT_MEMBERS",severity="degraded",node=""}', values: '_ 2x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirGroupLagging, exp_alerts: []}
      - eval_time: 13m
        alertname: WeirGroupLagging
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgrouplagging
              summary: 'Group billing lags or has no members'
          - exp_labels: {severity: warning, job: weir}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgrouplagging
              summary: 'Group (hidden) lags or has no members'
  - name: WeirGroupMissedRecords
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GROUP_RECORDS_REMOVED",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 1m, alertname: WeirGroupMissedRecords, exp_alerts: []}
      - eval_time: 4m
        alertname: WeirGroupMissedRecords
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgroupmissedrecords
              summary: 'Group billing missed records because of retention or a deletion'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirGroupMetricsMissing
    interval: 1m
    input_series:
      - {series: 'weir_controller_active{job="weir",instance="node-1"}', values: '1x80'}
      - {series: 'weir_metrics_groups_complete{job="weir",instance="node-1"}', values: '1x20 0x60'}
      # The lag of billing becomes unknown.
      - {series: 'weir_group_members{job="weir",instance="node-1",group="billing"}', values: '1x80'}
      - {series: 'weir_group_lag_records{job="weir",instance="node-1",group="billing"}', values: '5 5 stale'}
      - {series: 'weir_group_consumed_offsets{job="weir",instance="node-1",group="billing"}', values: '7x80'}
      # The topic of this group is deleted.
      - {series: 'weir_metrics_hidden_names{job="weir",instance="node-1",kind="topic"}', values: '0x80'}
      - {series: 'weir_group_members{job="weir",instance="node-1",group="import"}', values: '1x80'}
      - {series: 'weir_group_lag_records{job="weir",instance="node-1",group="import"}', values: '5 5 stale'}
      - {series: 'weir_group_consumed_offsets{job="weir",instance="node-1",group="import"}', values: '7 7 stale'}
      # This group disappears. That is a deletion as long as the scrapes have every group.
      - {series: 'weir_group_members{job="weir",instance="node-1",group="report"}', values: '0 0 stale'}
      - {series: 'weir_group_lag_records{job="weir",instance="node-1",group="report"}', values: '5 5 stale'}
      # This group has never committed.
      - {series: 'weir_group_members{job="weir",instance="node-1",group="tail"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirGroupMetricsMissing, exp_alerts: []}
      - eval_time: 15m
        alertname: WeirGroupMetricsMissing
        exp_alerts:
          - &billing
            exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgroupmetricsmissing
              summary: 'The lag of group billing is no longer reported'
      - eval_time: 30m
        alertname: WeirGroupMetricsMissing
        exp_alerts:
          - *billing
          - exp_labels: {severity: warning, job: weir, group: report}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgroupmetricsmissing
              summary: 'The lag of group report is no longer reported'
  - name: WeirGroupMetricsMissing after a topic of the group is hidden
    interval: 1m
    input_series:
      - {series: 'weir_controller_active{job="weir",instance="node-1"}', values: '1x80'}
      - {series: 'weir_metrics_groups_complete{job="weir",instance="node-1"}', values: '1x80'}
      - {series: 'weir_metrics_hidden_names{job="weir",instance="node-1",kind="topic"}', values: '0 0 1x78'}
      - {series: 'weir_group_members{job="weir",instance="node-1",group="billing"}', values: '1x80'}
      - {series: 'weir_group_lag_records{job="weir",instance="node-1",group="billing"}', values: '5 5 stale'}
      - {series: 'weir_group_consumed_offsets{job="weir",instance="node-1",group="billing"}', values: '7 7 stale'}
    alert_rule_test:
      - {eval_time: 15m, alertname: WeirGroupMetricsMissing, exp_alerts: [*billing]}
  - name: WeirShareRecordOld
    interval: 1m
    input_series:
      - {series: 'weir_group_lag_seconds{job="weir",instance="node-1",group="mail"}', values: '3600+60x80'}
      - {series: 'weir_queue_waiting_records{job="weir",instance="node-1",group="mail"}', values: '1x80'}
      - {series: 'weir_share_max_lag_seconds{job="weir",instance="node-2"}', values: '3600+60x80'}
      - {series: 'weir_group_lag_seconds{job="weir",instance="node-1",group="consumers"}', values: '9000x80'}
      # The scraper of this cluster may not describe its groups.
      - {series: 'weir_share_max_lag_seconds{job="weir-2",instance="node-1"}', values: '3600+60x80'}
      - {series: 'weir_share_max_lag_seconds{job="weir-3",instance="node-1"}', values: '3000x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirShareRecordOld, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirShareRecordOld
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: mail}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordold
              summary: 'Share group mail has an unfinished record that is over an hour old'
          - exp_labels: {severity: warning, job: weir-2}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordold
              summary: 'Share group (hidden) has an unfinished record that is over an hour old'
  - name: WeirShareRecordsFailing
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="SHARE_RECORDS_FAILING",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirShareRecordsFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirShareRecordsFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordsfailing
              summary: 'Share group billing has records that keep failing'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirShareRecordsDiscarded
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="SHARE_RECORDS_GIVEN_UP",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirShareRecordsDiscarded, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirShareRecordsDiscarded
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordsdiscarded
              summary: 'Share group billing has discarded records'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirDeadLettersFailing
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="DEAD_LETTERS_FAILING",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirDeadLettersFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirDeadLettersFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirdeadlettersfailing
              summary: 'Share group billing cannot write to its dead-letter topic'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirShareRecordsExpiring
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GROUP_RECORDS_EXPIRING",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirShareRecordsExpiring, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirShareRecordsExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordsexpiring
              summary: 'Share group billing will soon lose unfinished records to retention'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirShareRecordsRemoved
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="SHARE_RECORDS_REMOVED",severity="degraded",node="",group="billing"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirShareRecordsRemoved, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirShareRecordsRemoved
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, group: billing}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirsharerecordsremoved
              summary: 'Share group billing lost unfinished records to retention or truncation'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirRemoteReadFailing
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REMOTE_READ_FAILING",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirRemoteReadFailing, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirRemoteReadFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: "2"}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirremotereadfailing
              summary: 'Node 2 cannot read records from the object store'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirRemoteUploadStuck
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REMOTE_UPLOAD_STUCK",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirRemoteUploadStuck, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirRemoteUploadStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: "2"}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirremoteuploadstuck
              summary: 'Node 2 cannot upload records to the object store'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirRemoteLogConflict
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REMOTE_LOG_CONFLICT",severity="broken",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirRemoteLogConflict, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirRemoteLogConflict
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, node: "2"}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirremotelogconflict
              summary: 'The object store contradicts the metadata on node 2'
      - {eval_time: 8m, alertname: WeirClusterUnhealthy, exp_alerts: []}
  - name: WeirRemoteRecordsLost
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REMOTE_RECORDS_LOST",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirRemoteRecordsLost, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirRemoteRecordsLost
        exp_alerts:
          - exp_labels: {severity: critical, job: weir, node: "2"}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirremoterecordslost
              summary: 'Node 2 found that the object store lacks records'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirRemoteCleanupStuck
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="REMOTE_CLEANUP_STUCK",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirRemoteCleanupStuck, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirRemoteCleanupStuck
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: "2"}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirremotecleanupstuck
              summary: 'Node 2 cannot delete objects from the object store'
      - {eval_time: 8m, alertname: WeirClusterDegraded, exp_alerts: []}
  - name: WeirClockUnreliable
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="CLOCK_UNRELIABLE",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirClockUnreliable, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirClockUnreliable
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirclockunreliable
              summary: 'The clock of node 2 is unreliable'
  - name: WeirCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="CERTIFICATE_EXPIRING",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirCertificateExpiring, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weircertificateexpiring
              summary: 'A certificate of node 2 expires soon or has expired'
  - name: WeirGcOverloaded
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GC_OVERLOADED",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirGcOverloaded, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirGcOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirgcoverloaded
              summary: 'Node 2 spends too much time in garbage collection pauses'
  - name: WeirLimitNearlyReached
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="LIMIT_NEARLY_REACHED",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirLimitNearlyReached, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirLimitNearlyReached
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2'}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirlimitnearlyreached
              summary: 'Node 2 uses 80% or more of one of its limits'
  - name: WeirConnectionsRejected
    interval: 1m
    input_series:
      - {series: 'weir_connection_rejections_total{job="weir",instance="node-1"}', values: '0+1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirConnectionsRejected, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirConnectionsRejected
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, instance: node-1}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirconnectionsrejected
              summary: 'node-1 has reached its connection limit and rejects new connections'
  - name: WeirClusterDegraded
    interval: 1m
    input_series:
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="NODE_UNREACHABLE",severity="degraded",node="2"}', values: '_ 1x80'}
      - {series: 'weir_cluster_findings{job="weir",instance="node-1",code="GC_OVERLOADED",severity="degraded",node="2"}', values: '_ 1x80'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirClusterDegraded, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirClusterDegraded
        exp_alerts:
          - exp_labels: {severity: warning, job: weir, node: '2', code: NODE_UNREACHABLE}
            exp_annotations:
              runbook: docs/guides/runbook.md#weirclusterdegraded
              summary: 'weir is degraded: NODE_UNREACHABLE'
  - name: two healthy clusters raise nothing
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a"}', values: '1x30'}
      - {series: 'up{job="weir",instance="b"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir",instance="a"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir",instance="b"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir",instance="a"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir",instance="b"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'up{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'up{job="weir-staging",instance="b"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="b"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="a"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="b"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
    promql_expr_test:
      - expr: group by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a"}', values: '1 0x30'}
      - {series: 'up{job="weir",instance="b"}', values: '1 0x30'}
      - {series: 'weir_controller_active{job="weir",instance="a"}', values: '1 stale'}
      - {series: 'weir_controller_active{job="weir",instance="b"}', values: '0 stale'}
    promql_expr_test:
      - expr: group by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{job="weir", alertname="WeirClusterDown"}', value: 1}
  - name: all nodes are down beside a healthy cluster
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a"}', values: '1 0x30'}
      - {series: 'up{job="weir",instance="b"}', values: '1 0x30'}
      - {series: 'weir_controller_active{job="weir",instance="a"}', values: '1 stale'}
      - {series: 'weir_controller_active{job="weir",instance="b"}', values: '0 stale'}
      - {series: 'up{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'up{job="weir-staging",instance="b"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="b"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="a"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="b"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
    promql_expr_test:
      - expr: group by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{job="weir", alertname="WeirClusterDown"}', value: 1}
  - name: the majority is down beside a healthy cluster
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a"}', values: '1x30'}
      - {series: 'up{job="weir",instance="b"}', values: '1 0x30'}
      - {series: 'weir_controller_active{job="weir",instance="a"}', values: '0x30'}
      - {series: 'weir_controller_active{job="weir",instance="b"}', values: '1 stale'}
      - {series: 'up{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'up{job="weir-staging",instance="b"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="a"}', values: '1x30'}
      - {series: 'weir_controller_active{job="weir-staging",instance="b"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="a"}', values: '0x30'}
      - {series: 'weir_cluster_health_status{job="weir-staging",instance="b"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
    promql_expr_test:
      - expr: group by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{job="weir", alertname="WeirNoController"}', value: 1}
          - {labels: '{job="weir", alertname="WeirScrapeFailed"}', value: 1}
  - name: no job has a name that starts with weir
    interval: 1m
    input_series:
      - {series: 'up{job="logs",instance="a"}', values: '1x30'}
    promql_expr_test:
      - expr: group by (job, alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="WeirTargetsMissing"}', value: 1}
