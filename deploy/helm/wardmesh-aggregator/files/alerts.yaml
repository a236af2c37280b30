# Each alert has its heading in docs/alerts.md. templates/_rules.tpl says what $cluster, $nodes, $quorum and $low_bytes are.
groups:
  - name: wardmesh.cluster
    rules:
      - alert: WardmeshUnreachable
        expr: (max(up{$cluster}) or vector(0)) == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: No Wardmesh node answers
          description: Nothing is taken from sensors, which keep what they see until their spools are full.
      - alert: WardmeshNoLeader
        expr: max(wardmesh_raft_has_leader{$cluster}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The Wardmesh nodes have no leader
          description: Nothing is taken from sensors, which keep what they see until their spools are full.
      - alert: WardmeshNoMargin
        # A node that waits for room answers, and says nothing of this yet.
        expr: count(wardmesh_raft_has_leader{$cluster}) == $quorum < $nodes
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Wardmesh stops if one more node fails
          description: "{{ $value }} of $nodes nodes run. That is just the majority without which nothing is agreed on."
      - alert: WardmeshNodeMissing
        expr: count(wardmesh_raft_has_leader{$cluster}) < $nodes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A Wardmesh node is missing
          description: "{{ $value }} of $nodes nodes answer."
      - alert: WardmeshNodeCutOff
        expr: wardmesh_raft_has_leader{$cluster} == 0 and on() max(wardmesh_raft_has_leader{$cluster}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} does not hear the leader"
          description: The others do. Its answers are old, and it is no help if one of them fails.
      - alert: WardmeshNodeBehind
        expr: >-
          scalar(max(wardmesh_raft_commit_index{$cluster} offset 5m)) - wardmesh_raft_applied_index{$cluster} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} is more than five minutes behind"
          description: "It lacks {{ $value }} entries that were agreed on five minutes ago."
      - alert: WardmeshLeaderChanges
        # The highest of all: a new node begins at none and jumps to where the others are.
        expr: delta(max(wardmesh_raft_term{$cluster})[1h:1m]) > 10
        labels: {severity: warning}
        annotations:
          summary: The leader of the Wardmesh nodes changes over and over
          description: "{{ $value | humanize }} terms within an hour. Each change holds up what sensors send."
      - alert: WardmeshStateDiverged
        # Both sides of a mismatch report it; the maximum makes that one alert.
        expr: max(wardmesh_state_digest_mismatches{$cluster}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Wardmesh replicas hold different state
          description: State digests differ at the same log index, so answers depend on the node that serves them.
      - alert: WardmeshStateFull
        expr: delta(max(wardmesh_state_refused{$cluster})[1h:1m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Wardmesh has no room for new devices or findings
          description: "{{ $value | humanize }} were refused within an hour."
  - name: wardmesh.volumes
    rules:
      - alert: WardmeshVolumeFull
        expr: wardmesh_disk_free_bytes{$cluster} < $low_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The volume of {{ $labels.pod }} is full"
          description: "{{ $value | humanize1024 }}B are free. The node takes nothing new; once a majority is full, none does."
      - alert: WardmeshVolumeFills
        expr: wardmesh_disk_free_bytes{$cluster} / wardmesh_disk_total_bytes{$cluster} < 0.15
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The volume of {{ $labels.pod }} fills up"
          description: "{{ $value | humanizePercentage }} of it are free."
      - alert: WardmeshBackupFails
        # Told by kube-state-metrics; without backups there is no such CronJob.
        expr: >-
          time() - max(kube_cronjob_status_last_successful_time{$backups} or kube_cronjob_created{$backups}) > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Wardmesh is not backed up
          description: "The last backup that succeeded is {{ $value | humanizeDuration }} old."
  - name: wardmesh.findings
    rules:
      - alert: WardmeshAttack
        # One that is cut off does not know what was taken on since.
        expr: >-
          max by (rule) (wardmesh_findings_unacknowledged{$cluster,severity=~"high|critical",
          rule!~"sensor-(silent|blind|forked)|site-blind|.*-full|capacity-low|certificate-ends|clock-suspect|(sink|backup)-failing|history-.*"}
          and on (pod) wardmesh_raft_has_leader{$cluster} == 1) > 0
        labels: {severity: critical}
        annotations:
          summary: "Wardmesh detected an attack: {{ $labels.rule }}"
          description: "{{ $value }} high or critical findings are unacknowledged."
      - alert: WardmeshDeliveryFails
        expr: >-
          max by (rule) (wardmesh_findings_unacknowledged{$cluster,rule=~"sink-failing|audit-undelivered"}
          and on (pod) wardmesh_raft_has_leader{$cluster} == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Wardmesh cannot deliver notifications: {{ $labels.rule }}"
          description: Run 'wardmesh sinks list' for the error and the backlog.
      - alert: WardmeshHistoryLags
        expr: min(wardmesh_history_lag_seconds{$cluster}) > 600 or min(wardmesh_history_unshipped_ratio{$cluster}) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Wardmesh is behind in shipping events to ClickHouse
          description: Events are lost if they leave the archive first.
      - alert: WardmeshUnwatched
        expr: >-
          max by (rule) (wardmesh_findings_unacknowledged{$cluster,rule=~"sensor-silent|sensor-blind|site-blind"}
          and on (pod) wardmesh_raft_has_leader{$cluster} == 1) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "What happens at a site is not seen: {{ $labels.rule }}"
          description: "{{ $value }} such findings that nobody has taken on."
  - name: wardmesh.ingest
    rules:
      - alert: WardmeshSensorsGone
        expr: >-
          (sum(wardmesh_sensor_sessions{$cluster}) or vector(0))
          < 0.7 * max_over_time(sum(wardmesh_sensor_sessions{$cluster})[1d:5m])
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: Many sensors are gone
          description: "{{ $value }} are connected, at least three in ten fewer than within the last day."
      - alert: WardmeshHandshakesFail
        expr: sum(increase(wardmesh_ingest_handshakes_total{$cluster,result="Failed"}[15m])) > 20
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Somebody's certificate is refused over and over
          description: "{{ $value | humanize }} handshakes with sensors failed within 15 minutes."
      - alert: WardmeshBatchesRejected
        expr: sum by (reason) (increase(wardmesh_ingest_rejected_total{$cluster,reason!~"not-ready|epoch-closed|quarantined"}[1h])) > 10
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "What sensors send is refused: {{ $labels.reason }}"
          description: "{{ $value | humanize }} batches or sessions within an hour."
      - alert: WardmeshIngestHeldUp
        expr: >-
          sum(rate(wardmesh_ingest_batches_total{$cluster,result="Unavailable"}[5m]))
          / sum(rate(wardmesh_ingest_batches_total{$cluster}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Sensors are asked to wait
          description: "{{ $value | humanizePercentage }} of their batches are put off. Sensors keep them and send them again."
      - alert: WardmeshPacketsDropped
        expr: delta(wardmesh_udp_receive_buffer_errors{$cluster}[15m]) > 1000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} has no room for packets"
          description: "{{ $value | humanize }} were dropped within 15 minutes, and had to be sent again."
  - name: wardmesh.api
    rules:
      - alert: WardmeshApiFails
        expr: >-
          sum(rate(wardmesh_http_request_duration_seconds_count{$cluster,route=~"/api/.*",status=~"5.."}[5m]))
          / sum(rate(wardmesh_http_request_duration_seconds_count{$cluster,route=~"/api/.*"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The HTTP API fails
          description: "{{ $value | humanizePercentage }} of its answers are errors of the nodes."
      - alert: WardmeshApiCertificateExpires
        expr: min(wardmesh_certificate_expiry_timestamp_seconds{$cluster,purpose="api"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The HTTP API's certificate expires
          description: "In {{ $value | humanizeDuration }}. Nobody renews it by itself, unless cert-manager does."
      - alert: WardmeshCertificateExpires
        expr: min by (pod, purpose) (wardmesh_certificate_expiry_timestamp_seconds{$cluster,purpose!="api"}) - time() < 5 * 86400
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.purpose }} certificate of {{ $labels.pod }} expires"
          description: "In {{ $value | humanizeDuration }}. It should have been renewed long ago."
