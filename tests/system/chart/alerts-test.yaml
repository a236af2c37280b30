# Tests of the alerts by `promtool test rules`: each fires when it should, and what is well fires none.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: three nodes that are well, while one starts over
    interval: 1m
    input_series:
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x400'}
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '1x200 0x3 1x200'}
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '1x400'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x400'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '1x200 _x3 1x200'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '1x400'}
      - {series: 'wardmesh_raft_term{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x200 3x200'}
      - {series: 'wardmesh_raft_commit_index{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0+900x400'}
      - {series: 'wardmesh_raft_applied_index{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0+900x400'}
      - {series: 'wardmesh_raft_applied_index{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '0+899x400'}
      - {series: 'wardmesh_sensor_sessions{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '40x200 50x200'}
      - {series: 'wardmesh_disk_free_bytes{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '40000000000x400'}
      - {series: 'wardmesh_disk_total_bytes{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '100000000000x400'}
      - {series: 'wardmesh_state_refused{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '7x400'}
      - {series: 'wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes",result="Acknowledged"}', values: '0+99x400'}
      - {series: 'wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes",result="Unavailable"}', values: '0+1x400'}
      - {series: 'wardmesh_certificate_expiry_timestamp_seconds{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",purpose="raft"}', values: '600000x400'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 202m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 230m, exp_samples: []}

  - name: a node was replaced; the new one begins at nothing and has caught up by the next look
    interval: 1m
    input_series:
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x200'}
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '1x200'}
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '1x200'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x200'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '1x200'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '1x200'}
      - {series: 'wardmesh_raft_term{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '57x200'}
      - {series: 'wardmesh_raft_term{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '_x100 0 57x99'}
      - {series: 'wardmesh_state_refused{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '7x200'}
      - {series: 'wardmesh_state_refused{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '_x100 0 7x99'}
      - {series: 'wardmesh_ingest_rejected_total{namespace="wardmesh",job="wardmesh-nodes",reason="quarantined"}', values: '0+8x200'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 130m, exp_samples: []}

  - name: a replica diverges and is replaced
    interval: 1m
    input_series:
      - {series: 'wardmesh_state_digest_mismatches{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0x10 1x10 0x10'}
      - {series: 'wardmesh_state_digest_mismatches{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '0x10 1x10 0x10'}
      - {series: 'wardmesh_state_digest_mismatches{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-2"}', values: '0x10 2x10 0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="WardmeshStateDiverged",alertstate="firing",severity="critical"})', eval_time: 10m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="WardmeshStateDiverged",alertstate="firing",severity="critical"})', eval_time: 14m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="WardmeshStateDiverged",alertstate="firing",severity="critical"})', eval_time: 25m, exp_samples: []}

  - name: nobody answers
    interval: 1m
    input_series: [{series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0x30'}]
    alert_rule_test:
      - alertname: WardmeshUnreachable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No Wardmesh node answers
              description: Nothing is taken from sensors, which keep what they see until their spools are full.
              runbook_url: https://example.org/alerts.md#wardmeshunreachable

  - name: all that can go wrong at once; another cluster's nodes do not count
    interval: 1m
    input_series:
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x400'}
      - {series: 'up{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '1x400'}
      - {series: 'up{namespace="other",job="wardmesh-nodes",pod="wardmesh-2"}', values: '1x400'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x100 0x300'}
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '0x400'}
      - {series: 'wardmesh_raft_term{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0+1x400'}
      - {series: 'wardmesh_raft_commit_index{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0+9x400'}
      - {series: 'wardmesh_raft_applied_index{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-1"}', values: '0+1x400'}
      - {series: 'wardmesh_state_refused{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '0+1x400'}
      - {series: 'wardmesh_disk_free_bytes{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '500000000x400'}
      - {series: 'wardmesh_disk_total_bytes{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '100000000000x400'}
      - {series: 'wardmesh_sensor_sessions{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '10x200 6x200'}
      - {series: 'wardmesh_ingest_handshakes_total{namespace="wardmesh",job="wardmesh-nodes",result="Failed"}', values: '0+2x400'}
      - {series: 'wardmesh_ingest_rejected_total{namespace="wardmesh",job="wardmesh-nodes",reason="revoked"}', values: '0+1x400'}
      - {series: 'wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes",result="Acknowledged"}', values: '0+3x400'}
      - {series: 'wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes",result="Unavailable"}', values: '0+1x400'}
      - {series: 'wardmesh_http_request_duration_seconds_count{namespace="wardmesh",job="wardmesh-nodes",route="/api/v1/sites",status="503"}', values: '0+1x400'}
      - {series: 'wardmesh_certificate_expiry_timestamp_seconds{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",purpose="raft"}', values: '435600x400'}
      - {series: 'wardmesh_certificate_expiry_timestamp_seconds{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",purpose="api"}', values: '1213200x400'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="campaign",severity="critical"}', values: '0x20 1x380'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="sensor-silent",severity="medium"}', values: '0x20 2x380'}
      - {series: 'wardmesh_udp_receive_buffer_errors{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '7x100 0+500x300'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="WardmeshApiFails"}', value: 1}
          - {labels: '{alertname="WardmeshBatchesRejected"}', value: 1}
          - {labels: '{alertname="WardmeshHandshakesFail"}', value: 1}
          - {labels: '{alertname="WardmeshIngestHeldUp"}', value: 1}
          - {labels: '{alertname="WardmeshLeaderChanges"}', value: 1}
          - {labels: '{alertname="WardmeshNoMargin"}', value: 1}
          - {labels: '{alertname="WardmeshNodeBehind"}', value: 1}
          - {labels: '{alertname="WardmeshNodeCutOff"}', value: 1}
          - {labels: '{alertname="WardmeshNodeMissing"}', value: 1}
          - {labels: '{alertname="WardmeshStateFull"}', value: 1}
          - {labels: '{alertname="WardmeshVolumeFills"}', value: 1}
          - {labels: '{alertname="WardmeshVolumeFull"}', value: 1}
          - {labels: '{alertname="WardmeshAttack"}', value: 1}
          - {labels: '{alertname="WardmeshUnwatched"}', value: 1}
      # Now there is no leader either, nor four of ten sensors.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 230m
        exp_samples:
          - {labels: '{alertname="WardmeshApiFails"}', value: 1}
          - {labels: '{alertname="WardmeshBatchesRejected"}', value: 1}
          - {labels: '{alertname="WardmeshHandshakesFail"}', value: 1}
          - {labels: '{alertname="WardmeshIngestHeldUp"}', value: 1}
          - {labels: '{alertname="WardmeshLeaderChanges"}', value: 1}
          - {labels: '{alertname="WardmeshNoMargin"}', value: 1}
          - {labels: '{alertname="WardmeshNodeBehind"}', value: 1}
          - {labels: '{alertname="WardmeshNodeMissing"}', value: 1}
          - {labels: '{alertname="WardmeshStateFull"}', value: 1}
          - {labels: '{alertname="WardmeshVolumeFills"}', value: 1}
          - {labels: '{alertname="WardmeshVolumeFull"}', value: 1}
          - {labels: '{alertname="WardmeshNoLeader"}', value: 1}
          - {labels: '{alertname="WardmeshSensorsGone"}', value: 1}
          - {labels: '{alertname="WardmeshCertificateExpires"}', value: 1}
          - {labels: '{alertname="WardmeshApiCertificateExpires"}', value: 1}
          - {labels: '{alertname="WardmeshPacketsDropped"}', value: 1}

  - name: a high-severity attack at one hospital pages, and operational findings do not
    interval: 1m
    input_series:
      - {series: 'wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="host-scan",severity="high"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="new-service",severity="medium"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="site-blind",severity="high"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="sink-failing",severity="high"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="history-lagging",severity="high"}', values: '1x20'}
      - {series: 'wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0",rule="backup-failing",severity="high"}', values: '1x20'}
      - {series: 'wardmesh_history_lag_seconds{namespace="wardmesh",job="wardmesh-nodes",pod="wardmesh-0"}', values: '900x20'}
    promql_expr_test:
      - expr: count by (rule) (ALERTS{alertname="WardmeshAttack",alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{rule="host-scan"}', value: 1}]
      - expr: count by (rule) (ALERTS{alertname="WardmeshDeliveryFails",alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{rule="sink-failing"}', value: 1}]
      - expr: count(ALERTS{alertname="WardmeshHistoryLags",alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]

  - name: backups that succeed, that stopped to, and that never did
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_status_last_successful_time{namespace="wardmesh",cronjob="wardmesh-backup-monday"}', values: '0x1000'}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="wardmesh",cronjob="wardmesh-backup-tuesday"}', values: '86400x1000'}
      - {series: 'kube_cronjob_created{namespace="wardmesh",cronjob="wardmesh-backup-monday"}', values: '0x1000'}
      - {series: 'kube_cronjob_created{namespace="wardmesh",cronjob="wardmesh-backup-wednesday"}', values: '0x1000'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="WardmeshBackupFails",alertstate="firing"})', eval_time: 60h, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="WardmeshBackupFails",alertstate="firing"})', eval_time: 80h, exp_samples: [{labels: '{}', value: 1}]}
