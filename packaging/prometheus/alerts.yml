# Alerts for a Weir cluster. Each has a section in docs/runbook.md: what it means, what to look at, what to do.
#
# In prometheus.yml:
#   rule_files: [alerts.yml]
#   scrape_configs:
#     - job_name: weir
#       static_configs: [{targets: ["node-1:9403", "node-2:9403", "node-3:9403"]}]    # each node's metrics.address
#
# The cluster's own numbers are told by the active controller, all other nodes show 0: so the largest counts.
groups:
  - name: weir
    rules:
      - alert: WeirPartitionsWithoutLeader
        expr: max(weir_cluster_leaderless_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions without a leader: {{ $value }}. Nothing is written or read there'
          runbook: docs/runbook.md#weirpartitionswithoutleader
      - alert: WeirWritesRefused
        expr: max(weir_cluster_below_minimum_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions that take no writes: {{ $value }}. Too few replicas are in sync'
          runbook: docs/runbook.md#weirwritesrefused
      - alert: WeirNoController
        expr: sum(weir_controller_active_controllers) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Nobody controls the cluster
          runbook: docs/runbook.md#weirnocontroller
      - alert: WeirCommittedRecordsCut
        expr: increase(weir_partition_committed_cuts_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} gave up records that had been acknowledged'
          runbook: docs/runbook.md#weircommittedrecordscut
      - alert: WeirDiskFailed
        expr: weir_storage_failed_directories > 0
        labels: {severity: critical}
        annotations:
          summary: 'A disk of {{ $labels.instance }} failed'
          runbook: docs/runbook.md#weirdiskfailed
      - alert: WeirNodeAway
        expr: max(weir_cluster_absent_nodes) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Nodes that are not heard: {{ $value }}'
          runbook: docs/runbook.md#weirnodeaway
      - alert: WeirReplicasBehind
        expr: max(weir_cluster_out_of_sync_partitions) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'Partitions with a replica out of sync for half an hour: {{ $value }}'
          runbook: docs/runbook.md#weirreplicasbehind
      - alert: WeirReplicaAhead
        expr: weir_partition_ahead_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has committed records that their leaders lack'
          runbook: docs/runbook.md#weirreplicaahead
      - alert: WeirDiskNearlyFull
        expr: weir_storage_free_bytes / weir_storage_size_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left'
          runbook: docs/runbook.md#weirdisknearlyfull
      - alert: WeirDiskFullWithinADay
        expr: predict_linear(weir_storage_free_bytes[6h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'A disk of {{ $labels.instance }} is full within a day if it goes on like that'
          runbook: docs/runbook.md#weirdiskfullwithinaday
      - alert: WeirDiskHangs
        expr: weir_node_work_oldest_seconds > 2
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'Work of {{ $labels.instance }} has waited {{ $value | humanizeDuration }} for a disk'
          runbook: docs/runbook.md#weirdiskhangs
      - alert: WeirRecordsDamaged
        expr: weir_scrub_damaged_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has damaged records that nobody could mend yet'
          runbook: docs/runbook.md#weirrecordsdamaged
      - alert: WeirGroupBehind
        expr: max(weir_group_behind_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A consumer group is {{ $value | humanizeDuration }} behind'
          runbook: docs/runbook.md#weirgroupbehind
      - alert: WeirClockWrong
        expr: weir_node_doubted_clocks > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} cannot be right'
          runbook: docs/runbook.md#weirclockwrong
      - alert: WeirGcOverloaded
        expr: weir_node_gc_overloaded > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is stuck in garbage collection'
          runbook: docs/runbook.md#weirgcoverloaded
      - alert: WeirConnectionsRefused
        expr: increase(weir_connection_refusals_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has as many connections as it may, and refuses new ones'
          runbook: docs/runbook.md#weirconnectionsrefused
