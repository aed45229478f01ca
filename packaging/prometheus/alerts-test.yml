# promtool test rules alerts-test.yml: each alert is silent before its cause, and fires after it.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: WeirPartitionsWithoutLeader
    interval: 1m
    input_series:
      - {series: 'weir_cluster_leaderless_partitions{instance="node-1"}', values: '0 3x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirPartitionsWithoutLeader, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirPartitionsWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              runbook: docs/runbook.md#weirpartitionswithoutleader
              summary: 'Partitions without a leader: 3. Nothing is written or read there'
  - name: WeirWritesRefused
    interval: 1m
    input_series:
      - {series: 'weir_cluster_below_minimum_partitions{instance="node-1"}', values: '0 3x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirWritesRefused, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirWritesRefused
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              runbook: docs/runbook.md#weirwritesrefused
              summary: 'Partitions that take no writes: 3. Too few replicas are in sync'
  - name: WeirNoController
    interval: 1m
    input_series:
      - {series: 'weir_controller_active_controllers{instance="node-1"}', values: '1 0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirNoController, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirNoController
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              runbook: docs/runbook.md#weirnocontroller
              summary: 'Nobody controls the cluster'
  - name: WeirCommittedRecordsCut
    interval: 1m
    input_series:
      - {series: 'weir_partition_committed_cuts_total{instance="node-1"}', values: '0 1x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirCommittedRecordsCut, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirCommittedRecordsCut
        exp_alerts:
          - exp_labels: {severity: critical, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weircommittedrecordscut
              summary: 'node-1 gave up records that had been acknowledged'
  - name: WeirDiskFailed
    interval: 1m
    input_series:
      - {series: 'weir_storage_failed_directories{instance="node-1"}', values: '0 1x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskFailed, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirDiskFailed
        exp_alerts:
          - exp_labels: {severity: critical, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirdiskfailed
              summary: 'A disk of node-1 failed'
  - name: WeirNodeAway
    interval: 1m
    input_series:
      - {series: 'weir_cluster_absent_nodes{instance="node-1"}', values: '0 1x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirNodeAway, exp_alerts: []}
      - eval_time: 8m
        alertname: WeirNodeAway
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              runbook: docs/runbook.md#weirnodeaway
              summary: 'Nodes that are not heard: 1'
  - name: WeirReplicasBehind
    interval: 1m
    input_series:
      - {series: 'weir_cluster_out_of_sync_partitions{instance="node-1"}', values: '0 7x60'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirReplicasBehind, exp_alerts: []}
      - eval_time: 40m
        alertname: WeirReplicasBehind
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              runbook: docs/runbook.md#weirreplicasbehind
              summary: 'Partitions with a replica out of sync for half an hour: 7'
  - name: WeirReplicaAhead
    interval: 1m
    input_series:
      - {series: 'weir_partition_ahead_partitions{instance="node-1"}', values: '0 1x40'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirReplicaAhead, exp_alerts: []}
      - eval_time: 15m
        alertname: WeirReplicaAhead
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirreplicaahead
              summary: 'node-1 has committed records that their leaders lack'
  - name: WeirDiskNearlyFull
    interval: 1m
    input_series:
      - {series: 'weir_storage_free_bytes{instance="node-1"}', values: '500 50x40'}
      - {series: 'weir_storage_size_bytes{instance="node-1"}', values: '1000x41'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskNearlyFull, exp_alerts: []}
      - eval_time: 15m
        alertname: WeirDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirdisknearlyfull
              summary: 'A disk of node-1 has 5% left'
  - name: WeirDiskFullWithinADay
    interval: 1m
    input_series:
      - {series: 'weir_storage_free_bytes{instance="node-1"}', values: '1000000-1000x200'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskFullWithinADay, exp_alerts: []}
      - eval_time: 120m
        alertname: WeirDiskFullWithinADay
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirdiskfullwithinaday
              summary: 'A disk of node-1 is full within a day if it goes on like that'
  - name: WeirDiskHangs
    interval: 1m
    input_series:
      - {series: 'weir_node_work_oldest_seconds{instance="node-1"}', values: '0 5x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirDiskHangs, exp_alerts: []}
      - eval_time: 3m
        alertname: WeirDiskHangs
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirdiskhangs
              summary: 'Work of node-1 has waited 5s for a disk'
  - name: WeirRecordsDamaged
    interval: 1m
    input_series:
      - {series: 'weir_scrub_damaged_partitions{instance="node-1"}', values: '0 1x40'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirRecordsDamaged, exp_alerts: []}
      - eval_time: 15m
        alertname: WeirRecordsDamaged
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirrecordsdamaged
              summary: 'node-1 has damaged records that nobody could mend yet'
  - name: WeirGroupBehind
    interval: 1m
    input_series:
      - {series: 'weir_group_behind_seconds{instance="node-1"}', values: '0 700x40'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirGroupBehind, exp_alerts: []}
      - eval_time: 10m
        alertname: WeirGroupBehind
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              runbook: docs/runbook.md#weirgroupbehind
              summary: 'A consumer group is 11m 40s behind'
  - name: WeirClockWrong
    interval: 1m
    input_series:
      - {series: 'weir_node_doubted_clocks{instance="node-1"}', values: '0 1x40'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirClockWrong, exp_alerts: []}
      - eval_time: 10m
        alertname: WeirClockWrong
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirclockwrong
              summary: 'The clock of node-1 cannot be right'
  - name: WeirGcOverloaded
    interval: 1m
    input_series:
      - {series: 'weir_node_gc_overloaded{instance="node-1"}', values: '0 1x10'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirGcOverloaded, exp_alerts: []}
      - eval_time: 2m
        alertname: WeirGcOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirgcoverloaded
              summary: 'node-1 is stuck in garbage collection'
  - name: WeirConnectionsRefused
    interval: 1m
    input_series:
      - {series: 'weir_connection_refusals_total{instance="node-1"}', values: '0 4x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: WeirConnectionsRefused, exp_alerts: []}
      - eval_time: 2m
        alertname: WeirConnectionsRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: node-1}
            exp_annotations:
              runbook: docs/runbook.md#weirconnectionsrefused
              summary: 'node-1 has as many connections as it may, and refuses new ones'
