# Tests of alerts.yml: `promtool test rules alerts_test.yml`. The fault of each alert
# begins, and some time later the alert fires, not before.
rule_files:
  - alerts.yml

evaluation_interval: 15s

tests:
  - name: KvnodeDown
    interval: 15s
    input_series:
      - series: 'up{job="kvnode",instance="a:1"}'
        values: '1+0x3 0+0x10'
      - series: 'up{job="kvnode",instance="b:1"}'
        values: '1+0x14'
    alert_rule_test:
      - alertname: KvnodeDown
        eval_time: 1m45s
        exp_alerts: []
      - alertname: KvnodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 does not answer.'

  - name: KvnodeNoLeader
    interval: 15s
    input_series:
      - series: 'raft_role{job="kvnode",instance="a:1",role="leader"}'
        values: '1+0x3 0+0x10'
      - series: 'raft_role{job="kvnode",instance="b:1",role="leader"}'
        values: '0+0x14'
    alert_rule_test:
      - alertname: KvnodeNoLeader
        eval_time: 1m15s
        exp_alerts: []
      - alertname: KvnodeNoLeader
        eval_time: 1m30s
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: critical
            exp_annotations:
              summary: 'No member of kvnode leads.'

  - name: KvnodeNoLeader, since all members are down
    interval: 15s
    input_series:
      - series: 'up{job="kvnode",instance="a:1"}'
        values: '1+0x3 0+0x10'
      - series: 'raft_role{job="kvnode",instance="a:1",role="leader"}'
        values: '1+0x3 stale'
      - series: 'up{job="other",instance="b:1"}'
        values: '1+0x14'
    alert_rule_test:
      - alertname: KvnodeNoLeader
        eval_time: 45s
        exp_alerts: []
      - alertname: KvnodeNoLeader
        eval_time: 1m30s
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: critical
            exp_annotations:
              summary: 'No member of kvnode leads.'

  - name: KvnodeWaiting
    interval: 15s
    input_series:
      - series: 'raft_waiting{job="kvnode",instance="a:1"}'
        values: '0 1+0x30'
    alert_rule_test:
      - alertname: KvnodeWaiting
        eval_time: 5m
        exp_alerts: []
      - alertname: KvnodeWaiting
        eval_time: 5m15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 waits for something before it can take part.'

  - name: KvnodeUnhealthy
    interval: 15s
    input_series:
      - series: 'raft_healthy{job="kvnode",instance="a:1"}'
        values: '1+0x3 0+0x30'
      - series: 'raft_waiting{job="kvnode",instance="a:1"}'
        values: '0+0x34'
      - series: 'raft_disk_trouble{job="kvnode",instance="a:1"}'
        values: '0+0x34'
    alert_rule_test:
      - alertname: KvnodeUnhealthy
        eval_time: 5m45s
        exp_alerts: []
      - alertname: KvnodeUnhealthy
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 fails its health check.'

  - name: KvnodeElections
    interval: 15s
    input_series:
      - series: 'raft_leader_changes_total{job="kvnode",instance="a:1"}'
        values: '3+1x60'
      - series: 'raft_leader_changes_total{job="calm",instance="b:1"}'
        values: '3+0x60'
    alert_rule_test:
      - alertname: KvnodeElections
        eval_time: 30s
        exp_alerts: []
      - alertname: KvnodeElections
        eval_time: 15m
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: warning
            exp_annotations:
              summary: 'The leader of kvnode changes often.'

  - name: KvnodeMemberSilent
    interval: 15s
    input_series:
      - series: 'raft_peer_last_contact_seconds{job="kvnode",instance="a:1",peer="3"}'
        values: '0+0x3 15+15x10'
      - series: 'raft_peer_last_contact_seconds{job="kvnode",instance="a:1",peer="2"}'
        values: '0+0x14'
    alert_rule_test:
      - alertname: KvnodeMemberSilent
        eval_time: 1m45s
        exp_alerts: []
      - alertname: KvnodeMemberSilent
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              peer: '3'
              severity: warning
            exp_annotations:
              summary: 'The leader a:1 does not hear from member 3.'

  - name: KvnodeMemberBehind
    interval: 15s
    input_series:
      - series: 'raft_peer_lag_entries{job="kvnode",instance="a:1",peer="3"}'
        values: '20000+0x60'
      - series: 'raft_peer_lag_entries{job="kvnode",instance="a:1",peer="2"}'
        values: '12+0x60'
    alert_rule_test:
      - alertname: KvnodeMemberBehind
        eval_time: 9m45s
        exp_alerts: []
      - alertname: KvnodeMemberBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              peer: '3'
              severity: warning
            exp_annotations:
              summary: 'Member 3 does not catch up with the leader.'

  - name: KvnodeApplyingBehind
    interval: 15s
    input_series:
      - series: 'raft_commit_index{job="kvnode",instance="a:1"}'
        values: '50000+100x30'
      - series: 'raft_applied_index{job="kvnode",instance="a:1"}'
        values: '100+10x30'
    alert_rule_test:
      - alertname: KvnodeApplyingBehind
        eval_time: 4m45s
        exp_alerts: []
      - alertname: KvnodeApplyingBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 applies entries more slowly than they are committed.'

  - name: KvnodeSlowDisk
    interval: 15s
    input_series:
      - series: 'raft_log_store_duration_seconds_bucket{job="kvnode",instance="a:1",le="0.065536"}'
        values: '0+1x60'
      - series: 'raft_log_store_duration_seconds_bucket{job="kvnode",instance="a:1",le="0.262144"}'
        values: '0+10x60'
      - series: 'raft_log_store_duration_seconds_bucket{job="kvnode",instance="a:1",le="+Inf"}'
        values: '0+10x60'
    alert_rule_test:
      - alertname: KvnodeSlowDisk
        eval_time: 9m
        exp_alerts: []
      - alertname: KvnodeSlowDisk
        eval_time: 11m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'Writes to the disk of a:1 take more than 100 ms.'

  - name: KvnodeDiskFull
    interval: 15s
    input_series:
      - series: 'raft_disk_trouble{job="kvnode",instance="a:1"}'
        values: '0 1 1'
    alert_rule_test:
      - alertname: KvnodeDiskFull
        eval_time: 0s
        exp_alerts: []
      - alertname: KvnodeDiskFull
        eval_time: 15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: critical
            exp_annotations:
              summary: 'The disk of a:1 is full, and the member refuses writes.'

  - name: KvnodeDiskSpaceLow
    interval: 15s
    input_series:
      - series: 'raft_log_free_bytes{job="kvnode",instance="a:1"}'
        values: '30000000 5000000+0x20'
      - series: 'raft_disk_trouble{job="kvnode",instance="a:1"}'
        values: '0+0x21'
    alert_rule_test:
      - alertname: KvnodeDiskSpaceLow
        eval_time: 1m
        exp_alerts: []
      - alertname: KvnodeDiskSpaceLow
        eval_time: 1m15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: critical
            exp_annotations:
              summary: 'The disk of a:1 is full, and the member uses its last reserve.'

  # The first disk is full after ten hours. The second one loses nothing.
  - name: KvnodeDiskFillsUp
    interval: 1m
    input_series:
      - series: 'kvnode_disk_free_bytes{job="kvnode",instance="a:1"}'
        values: '600-1x320'
      - series: 'kvnode_disk_size_bytes{job="kvnode",instance="a:1"}'
        values: '600+0x320'
      - series: 'kvnode_disk_free_bytes{job="kvnode",instance="b:1"}'
        values: '100+0x320'
      - series: 'kvnode_disk_size_bytes{job="kvnode",instance="b:1"}'
        values: '600+0x320'
    alert_rule_test:
      - alertname: KvnodeDiskFillsUp
        eval_time: 5h
        exp_alerts: []
      - alertname: KvnodeDiskFillsUp
        eval_time: 5h10m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'The disk of a:1 will soon be full.'

  - name: KvnodeStoreNearlyFull
    interval: 1m
    input_series:
      - series: 'kvnode_store_data_bytes{job="kvnode",instance="a:1"}'
        values: '0+1x320'
      - series: 'kvnode_store_limit_bytes{job="kvnode",instance="a:1"}'
        values: '600+0x320'
    alert_rule_test:
      - alertname: KvnodeStoreNearlyFull
        eval_time: 5h
        exp_alerts: []
      - alertname: KvnodeStoreNearlyFull
        eval_time: 5h5m
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: warning
            exp_annotations:
              summary: 'The store of kvnode will soon reach its limit.'

  - name: KvnodeStoreNearlyFull by its keys
    interval: 1m
    input_series:
      - series: 'kvnode_store_key_memory_bytes{job="kvnode",instance="a:1"}'
        values: '90+0x5'
      - series: 'kvnode_store_key_memory_limit_bytes{job="kvnode",instance="a:1"}'
        values: '100+0x5'
    alert_rule_test:
      - alertname: KvnodeStoreNearlyFull
        eval_time: 3m
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: warning
            exp_annotations:
              summary: 'The store of kvnode will soon reach its limit.'

  - name: KvnodeStoreFull
    interval: 1m
    input_series:
      - series: 'kvnode_store_full{job="kvnode",instance="a:1"}'
        values: '0 0 1'
      - series: 'kvnode_store_full{job="kvnode",instance="b:1"}'
        values: '0 0 1'
    alert_rule_test:
      - alertname: KvnodeStoreFull
        eval_time: 1m
        exp_alerts: []
      - alertname: KvnodeStoreFull
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              job: kvnode
              severity: critical
            exp_annotations:
              summary: 'The store of kvnode is full, and refuses writes that add data.'

  - name: KvnodeMemoryLow
    interval: 1m
    input_series:
      - series: 'kvnode_memory_used_bytes{job="kvnode",instance="a:1"}'
        values: '80 90+0x5'
      - series: 'kvnode_memory_limit_bytes{job="kvnode",instance="a:1"}'
        values: '100+0x6'
    alert_rule_test:
      - alertname: KvnodeMemoryLow
        eval_time: 2m
        exp_alerts: []
      - alertname: KvnodeMemoryLow
        eval_time: 3m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 uses nearly all the memory that it may.'

  - name: KvnodeSnapshotFailed
    interval: 15s
    input_series:
      - series: 'raft_snapshot_failures_total{job="kvnode",instance="a:1"}'
        values: '0+0x4 1+0x10'
    alert_rule_test:
      - alertname: KvnodeSnapshotFailed
        eval_time: 1m
        exp_alerts: []
      - alertname: KvnodeSnapshotFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 could not take a snapshot, so its log grows.'

  - name: KvnodeBackupsStopped
    interval: 15s
    input_series:
      - series: 'kvnode_backup_age_seconds{job="kvnode",instance="a:1"}'
        values: '0+15x40'
      - series: 'kvnode_backup_interval_seconds{job="kvnode",instance="a:1"}'
        values: '60+0x40'
    alert_rule_test:
      - alertname: KvnodeBackupsStopped
        eval_time: 7m
        exp_alerts: []
      - alertname: KvnodeBackupsStopped
        eval_time: 7m15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 has stopped making backups.'

  - name: KvnodeDamage
    interval: 15s
    input_series:
      - series: 'kvnode_last_repair_timestamp_seconds{job="kvnode",instance="a:1"}'
        values: '0+0x3 60+0x10'
    alert_rule_test:
      - alertname: KvnodeDamage
        eval_time: 45s
        exp_alerts: []
      - alertname: KvnodeDamage
        eval_time: 1m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 has found damaged data.'

  - name: KvnodeRequestsFail
    interval: 15s
    input_series:
      - series: 'kvnode_http_requests_total{job="kvnode",instance="a:1",method="PUT",code="204"}'
        values: '0+100x40'
      - series: 'kvnode_http_requests_total{job="kvnode",instance="a:1",method="PUT",code="503"}'
        values: '0+5x40'
    alert_rule_test:
      - alertname: KvnodeRequestsFail
        eval_time: 5m
        exp_alerts: []
      - alertname: KvnodeRequestsFail
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 refuses more than one of 100 requests.'

  - name: KvnodeRequestsFail by gRPC
    interval: 15s
    input_series:
      - series: 'kvnode_grpc_calls_total{job="kvnode",instance="a:1",code="0"}'
        values: '0+100x40'
      - series: 'kvnode_grpc_calls_total{job="kvnode",instance="a:1",code="14"}'
        values: '0+5x40'
    alert_rule_test:
      - alertname: KvnodeRequestsFail
        eval_time: 5m
        exp_alerts: []
      - alertname: KvnodeRequestsFail
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 refuses more than one of 100 requests.'

  - name: KvnodeArchiveStopped
    interval: 15s
    input_series:
      - series: 'kvnode_archive_complete_timestamp_seconds{job="kvnode",instance="a:1"}'
        values: '0+15x4 60+0x50'
    alert_rule_test:
      - alertname: KvnodeArchiveStopped
        eval_time: 11m
        exp_alerts: []
      - alertname: KvnodeArchiveStopped
        eval_time: 11m15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'The archive of a:1 lacks the newest writes.'

  - name: KvnodeArchiveGap
    interval: 15s
    input_series:
      - series: 'kvnode_archive_gaps_total{job="kvnode",instance="a:1"}'
        values: '0+0x3 1+0x10'
    alert_rule_test:
      - alertname: KvnodeArchiveGap
        eval_time: 45s
        exp_alerts: []
      - alertname: KvnodeArchiveGap
        eval_time: 1m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'The archive of a:1 has a gap.'

  - name: KvnodeCertificateExpires
    interval: 15s
    input_series:
      - series: 'raft_certificate_expiry_timestamp_seconds{job="kvnode",instance="a:1"}'
        values: '606000+0x100'
    alert_rule_test:
      - alertname: KvnodeCertificateExpires
        eval_time: 20m
        exp_alerts: []
      - alertname: KvnodeCertificateExpires
        eval_time: 20m15s
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'The certificate of a:1 expires within a week.'

  - name: KvnodeConnections
    interval: 15s
    input_series:
      - series: 'kvnode_http_connections{job="kvnode",instance="a:1"}'
        values: '17000+0x30'
      - series: 'kvnode_http_max_connections{job="kvnode",instance="a:1"}'
        values: '20000+0x30'
    alert_rule_test:
      - alertname: KvnodeConnections
        eval_time: 4m45s
        exp_alerts: []
      - alertname: KvnodeConnections
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              job: kvnode
              instance: 'a:1'
              severity: warning
            exp_annotations:
              summary: 'a:1 will soon refuse connections.'

  - name: KvnodeConnections, for gRPC alone
    interval: 15s
    input_series:
      - series: 'kvnode_grpc_connections{job="kvnode",instance="a:1"}'
        values: '1000+0x30'
      - series: 'kvnode_grpc_max_connections{job="kvnode",instance="a:1"}'
        values: '1024+0x30'
    promql_expr_test:
      - expr: count(ALERTS{alertname="KvnodeConnections",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{}'
            value: 1

  - name: A repair and a gap before the first scrape
    interval: 1m
    input_series:
      - series: 'kvnode_last_repair_timestamp_seconds{job="kvnode",instance="a:1"}'
        values: '_x120 7190+0x70'
      - series: 'kvnode_archive_gaps_total{job="kvnode",instance="a:1"}'
        values: '_x120 1+0x70'
      - series: 'process_start_time_seconds{job="kvnode",instance="a:1"}'
        values: '_x120 7190+0x70'
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 2h5m
        exp_samples:
          - labels: '{}'
            value: 2
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 3h5m
        exp_samples: []
