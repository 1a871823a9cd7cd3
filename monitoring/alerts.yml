# Alert rules for a cluster of kvnode whose scrape job is called kvnode.
# docs/operate/monitoring.md says what to do about each alert.
groups:
  - name: kvnode
    rules:
      - alert: KvnodeDown
        expr: up{job="kvnode"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} does not answer.'

      - alert: KvnodeNoLeader
        # Members that are down have no metrics but `up`.
        expr: >-
          (max by (job) (raft_role{role="leader"}) or max by (job) (up{job="kvnode"}) * 0)
            == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'No member of {{ $labels.job }} leads.'

      - alert: KvnodeWaiting
        expr: raft_waiting == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} waits for something before it can take part.'

      - alert: KvnodeUnhealthy
        # For causes without an alert of their own, such as a disk that hangs.
        expr: raft_healthy == 0 and raft_waiting == 0 and raft_disk_trouble == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} fails its health check.'

      - alert: KvnodeElections
        expr: max by (job) (increase(raft_leader_changes_total[15m])) > 5
        labels:
          severity: warning
        annotations:
          summary: 'The leader of {{ $labels.job }} changes often.'

      - alert: KvnodeMemberSilent
        expr: raft_peer_last_contact_seconds > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The leader {{ $labels.instance }} does not hear from member {{ $labels.peer }}.'

      - alert: KvnodeMemberBehind
        expr: raft_peer_lag_entries > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Member {{ $labels.peer }} does not catch up with the leader.'

      - alert: KvnodeApplyingBehind
        expr: raft_commit_index - raft_applied_index > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} applies entries more slowly than they are committed.'

      - alert: KvnodeSlowDisk
        expr: >-
          histogram_quantile(0.99,
            sum by (job, instance, le) (rate(raft_log_store_duration_seconds_bucket[5m]))
          ) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Writes to the disk of {{ $labels.instance }} take more than 100 ms.'

      - alert: KvnodeDiskFull
        expr: raft_disk_trouble == 1
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full, and the member refuses writes.'

      - alert: KvnodeDiskSpaceLow
        expr: raft_log_free_bytes < 10 * 1024 * 1024 and raft_disk_trouble == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full, and the member uses its last reserve.'

      - alert: KvnodeDiskFillsUp
        # At the rate of the last hour it is full within six, or a tenth is left.
        expr: >-
          (predict_linear(kvnode_disk_free_bytes[1h], 6 * 3600) < 0
            and kvnode_disk_free_bytes / kvnode_disk_size_bytes < 0.5)
          or kvnode_disk_free_bytes / kvnode_disk_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} will soon be full.'

      - alert: KvnodeStoreNearlyFull
        # At the rate of the last hour it is full within six, or a fifth is left.
        expr: >-
          max by (job) (
            kvnode_store_data_bytes / kvnode_store_limit_bytes > 0.8
            or kvnode_store_key_memory_bytes / kvnode_store_key_memory_limit_bytes > 0.8
            or (predict_linear(kvnode_store_data_bytes[1h], 6 * 3600) > kvnode_store_limit_bytes
              and kvnode_store_data_bytes / kvnode_store_limit_bytes > 0.5))
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The store of {{ $labels.job }} will soon reach its limit.'

      - alert: KvnodeStoreFull
        expr: max by (job) (kvnode_store_full) == 1
        labels:
          severity: critical
        annotations:
          summary: 'The store of {{ $labels.job }} is full, and refuses writes that add data.'

      - alert: KvnodeMemoryLow
        expr: kvnode_memory_used_bytes / kvnode_memory_limit_bytes > 0.85
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} uses nearly all the memory that it may.'

      - alert: KvnodeSnapshotFailed
        expr: increase(raft_snapshot_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} could not take a snapshot, so its log grows.'

      - alert: KvnodeBackupsStopped
        expr: kvnode_backup_age_seconds > 2 * kvnode_backup_interval_seconds + 300
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has stopped making backups.'
      - alert: KvnodeMemberDiverged
        expr: max by (job, member) (increase(kvnode_divergences_total[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: 'The state of member {{ $labels.member }} has differed from that of the majority.'

      - alert: KvnodeStatesDiffer
        expr: max by (job) (kvnode_states_differ) == 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The states of the members differ, and no rebuild has mended that.'

      - alert: KvnodeDamage
        expr: >-
          kvnode_damaged == 1 or increase(kvnode_damage_found_total[1h]) > 0
            or increase(kvnode_repaired_values_total[1h]) > 0
            or (kvnode_last_repair_timestamp_seconds > 0) > time() - 3600
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has found damaged data.'

      - alert: KvnodeRequestsFail
        expr: >-
          sum by (job, instance) (rate(kvnode_http_requests_total{code=~"429|5.."}[5m]))
            / sum by (job, instance) (rate(kvnode_http_requests_total[5m])) > 0.01
          or sum by (job, instance) (rate(kvnode_grpc_calls_total{code=~"4|8|13|14"}[5m]))
            / sum by (job, instance) (rate(kvnode_grpc_calls_total[5m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refuses more than one of 100 requests.'

      - alert: KvnodeArchiveStopped
        expr: time() - kvnode_archive_complete_timestamp_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: 'The archive of {{ $labels.instance }} lacks the newest writes.'

      - alert: KvnodeArchiveGap
        # A member that was away finds its gap before the first scrape.
        expr: >-
          increase(kvnode_archive_gaps_total[1h]) > 0
            or (kvnode_archive_gaps_total > 0 and time() - process_start_time_seconds < 3600)
        labels:
          severity: warning
        annotations:
          summary: 'The archive of {{ $labels.instance }} has a gap.'

      - alert: KvnodeCertificateExpires
        expr: raft_certificate_expiry_timestamp_seconds - time() < 7 * 24 * 3600
        labels:
          severity: warning
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires within a week.'

      - alert: KvnodeConnections
        expr: >-
          kvnode_http_connections / kvnode_http_max_connections > 0.8
            or kvnode_grpc_connections / kvnode_grpc_max_connections > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} will soon refuse connections.'
