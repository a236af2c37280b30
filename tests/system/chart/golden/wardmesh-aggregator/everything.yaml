# availability.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  maxUnavailable: 1
  # A node that does not get ready holds up no drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node

# backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: wardmesh-backup
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    # Backups outlive what they are of.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: slow
  resources:
    requests:
      storage: 20Gi
---
# A WaitForFirstConsumer claim stays pending until a pod uses it, and `helm install --wait` waits for the claim.
apiVersion: batch/v1
kind: Job
metadata:
  name: wardmesh-backup-first-a553a504
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  # Retries for about an hour, until the cluster is initialised.
  backoffLimit: 16
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: client
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      serviceAccountName: wardmesh
      imagePullSecrets:
        - name: registry
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: wardmesh
      restartPolicy: OnFailure
      containers:
        - name: save
          image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - snapshot
            - save
            - /backup/installed.snapshot
            - --rollups
          env:
            - name: WARDMESH_SERVER
              value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/token
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
            - {name: backup, mountPath: /backup}
      volumes:
        - name: credentials
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: wardmesh-api-tls
                  items: [{key: ca.crt, path: ca.crt}]
              - secret:
                  name: wardmesh-jobs
                  items: [{key: token, path: token}]
        - name: backup
          persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-monday
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 1"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 4
      template:
        metadata:
          labels:
            app.kubernetes.io/name: aggregator
            app.kubernetes.io/instance: wardmesh
            app.kubernetes.io/component: client
        spec:
          automountServiceAccountToken: false
          # Variables for each Service of the namespace could be taken for settings.
          enableServiceLinks: false
          serviceAccountName: wardmesh
          imagePullSecrets:
            - name: registry
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          nodeSelector:
            kubernetes.io/arch: amd64
          tolerations:
            - effect: NoSchedule
              key: dedicated
              operator: Equal
              value: wardmesh
          restartPolicy: OnFailure
          containers:
            - name: save
              image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
              imagePullPolicy: IfNotPresent
              command: [/wardmesh]
              args:
                - snapshot
                - save
                - /backup/monday.snapshot
                - --rollups
                - --archive
                - /backup/events
                - --archive-max-bytes
                - "10737418240"
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 32d
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
                - {name: backup, mountPath: /backup}
          volumes:
            - name: credentials
              projected:
                defaultMode: 0440
                sources:
                  - secret:
                      name: wardmesh-api-tls
                      items: [{key: ca.crt, path: ca.crt}]
                  - secret:
                      name: wardmesh-jobs
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-monthly
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "47 3 1 * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 4
      template:
        metadata:
          labels:
            app.kubernetes.io/name: aggregator
            app.kubernetes.io/instance: wardmesh
            app.kubernetes.io/component: client
        spec:
          automountServiceAccountToken: false
          # Variables for each Service of the namespace could be taken for settings.
          enableServiceLinks: false
          serviceAccountName: wardmesh
          imagePullSecrets:
            - name: registry
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          nodeSelector:
            kubernetes.io/arch: amd64
          tolerations:
            - effect: NoSchedule
              key: dedicated
              operator: Equal
              value: wardmesh
          restartPolicy: OnFailure
          containers:
            - name: save
              image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
              imagePullPolicy: IfNotPresent
              command: [/wardmesh]
              args:
                - snapshot
                - save
                - /backup/monthly.snapshot
                - --rollups
                - --archive
                - /backup/events
                - --archive-max-bytes
                - "10737418240"
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 32d
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities:
                  drop:
                  - ALL
                readOnlyRootFilesystem: true
              volumeMounts:
                - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
                - {name: backup, mountPath: /backup}
          volumes:
            - name: credentials
              projected:
                defaultMode: 0440
                sources:
                  - secret:
                      name: wardmesh-api-tls
                      items: [{key: ca.crt, path: ca.crt}]
                  - secret:
                      name: wardmesh-jobs
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}

# bootstrap.yaml
# No hook: `helm install --wait` would wait for ready nodes before it, and they are ready once it has run. A Job cannot
# be changed, so that another one has another name.
apiVersion: batch/v1
kind: Job
metadata:
  name: wardmesh-bootstrap-fded23be
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  # With its growing pauses an hour, in which volumes and Secrets may still come.
  backoffLimit: 16
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: client
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      serviceAccountName: wardmesh
      imagePullSecrets:
        - name: registry
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: wardmesh
      restartPolicy: OnFailure
      initContainers:
        - name: found
          image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - cluster
            - init
            - --expect
            - "3"
            - --seeds
            - wardmesh-0.wardmesh-nodes.wardmesh.svc.cluster.local:4434,wardmesh-1.wardmesh-nodes.wardmesh.svc.cluster.local:4434,wardmesh-2.wardmesh-nodes.wardmesh.svc.cluster.local:4434
            - --if-needed
            - --timeout
            - "300"
          env:
            - name: WARDMESH_SERVER
              value: https://wardmesh-0.wardmesh-nodes.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/token
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
      containers:
        - name: add
          image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - cluster
            - add
            - --timeout
            - "300"
            - wardmesh-0.wardmesh-nodes.wardmesh.svc.cluster.local:4434
            - wardmesh-1.wardmesh-nodes.wardmesh.svc.cluster.local:4434
            - wardmesh-2.wardmesh-nodes.wardmesh.svc.cluster.local:4434
          env:
            - name: WARDMESH_SERVER
              value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/token
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
      volumes:
        - name: credentials
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: wardmesh-api-tls
                  items: [{key: ca.crt, path: ca.crt}]
              - secret:
                  name: wardmesh-admin
                  items: [{key: token, path: token}]

# configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
data:
  aggregator.toml: |
    [delivery]
    allowed_networks = ["10.20.0.0/16"]
    link_url = "https://wardmesh.example.org"
    secret_hosts = ["mail=smtp.example.org"]
    secrets = "/run/secrets/wardmesh/sinks"
    
    [history]
    clickhouse = { ca_file = "/etc/wardmesh-clickhouse/ca.crt", cluster = "main", database = "wardmesh", fallback_urls = ["https://clickhouse-1.example.org"], password_file = "/run/secrets/wardmesh/clickhouse/password", replicated = true, retention_days = 0, url = "https://clickhouse-0.example.org:8443", user = "default" }
    
    [http]
    account_key = "/run/secrets/wardmesh/accounts/account-key"
    admin_token = "/run/secrets/wardmesh/admin/token"
    idle_timeout = "10m"
    listen = "0.0.0.0:8443"
    oidc = { audience = "wardmesh-api", ca_file = "/etc/wardmesh-oidc/ca.crt", client_id = "wardmesh", client_secret_file = "/run/secrets/wardmesh/oidc/client-secret", issuer = "https://login.example.org", mfa_acr = ["gold"], mfa_amr = ["otp", "hwk"], name_claim = "email", role_claim = "groups", roles = { analyst = ["soc"], clinical-engineer = ["biomed"] }, scopes = ["email", "groups"], site_claim = "sites" }
    public_url = "https://wardmesh.example.org"
    require_mfa = true
    session_lifetime = "8h"
    tls = { certificate = "/run/secrets/wardmesh/api-tls/tls.crt", key = "/run/secrets/wardmesh/api-tls/tls.key" }
    trusted_proxies = ["10.244.0.0/16"]
    
    [ingest]
    authority = { certificate = "/run/secrets/wardmesh/ingest-ca/tls.crt", key = "/run/secrets/wardmesh/ingest-ca/tls.key" }
    listen = "0.0.0.0:4433"
    
    [log]
    format = "json"
    
    [metrics]
    listen = "0.0.0.0:9464"
    
    [node]
    cluster = "wardmesh"
    data = "/var/lib/wardmesh-aggregator"
    
    [raft]
    authority = { certificate = "/run/secrets/wardmesh/raft-ca/tls.crt", key = "/run/secrets/wardmesh/raft-ca/tls.key" }
    listen = "0.0.0.0:4434"
    
    [retention]
    archive_bytes = 128849018800

# extra.yaml
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: 'wardmesh-more'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: wardmesh-even-more}

# feeds.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-feeds
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "23 15 * * *"
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app.kubernetes.io/component: client
            app.kubernetes.io/instance: wardmesh
            app.kubernetes.io/name: aggregator
            wardmesh-job: feeds
        spec:
          automountServiceAccountToken: false
          containers:
          - args:
            - advisories
            - update
            - --timeout
            - "300"
            - --feed-ca
            - /run/feed-ca/ca.crt
            command:
            - /wardmesh
            env:
            - name: WARDMESH_SERVER
              value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/token
            - name: HTTPS_PROXY
              value: http://proxy.example.org:3128
            image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
            imagePullPolicy: IfNotPresent
            name: update
            resources:
              limits:
                memory: 512Mi
              requests:
                cpu: 50m
                memory: 128Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
            - mountPath: /run/secrets/wardmesh
              name: credentials
              readOnly: true
            - mountPath: /tmp
              name: scratch
            - mountPath: /run/feed-ca
              name: feed-ca
              readOnly: true
          enableServiceLinks: false
          imagePullSecrets:
          - name: registry
          nodeSelector:
            kubernetes.io/arch: amd64
          restartPolicy: OnFailure
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          serviceAccountName: wardmesh
          tolerations:
          - effect: NoSchedule
            key: dedicated
            operator: Equal
            value: wardmesh
          volumes:
          - name: credentials
            projected:
              defaultMode: 288
              sources:
              - secret:
                  items:
                  - key: ca.crt
                    path: ca.crt
                  name: wardmesh-api-tls
              - secret:
                  items:
                  - key: token
                    path: token
                  name: wardmesh-jobs
          - emptyDir:
              sizeLimit: 2Gi
            name: scratch
          - configMap:
              name: wardmesh-more
            name: feed-ca
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wardmesh-feeds
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: client
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/name: aggregator
      wardmesh-job: feeds
  policyTypes: [Egress]
  egress:
    - ports:
      - port: 443
        protocol: TCP

# monitoring.yaml
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  # Only the headless Service has this port, and it leads to nodes that are not ready as well.
  endpoints:
    - port: metrics
      interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
    release: prometheus
spec:
  groups:
    - name: wardmesh.cluster
      rules:
        - alert: WardmeshUnreachable
          annotations:
            description: Nothing is taken from sensors, which keep what they see until their
              spools are full.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshunreachable
            summary: No Wardmesh node answers
          expr: (max(up{namespace="wardmesh",job="wardmesh-nodes"}) or vector(0)) == 0
          for: 3m
          labels:
            severity: critical
        - alert: WardmeshNoLeader
          annotations:
            description: Nothing is taken from sensors, which keep what they see until their
              spools are full.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshnoleader
            summary: The Wardmesh nodes have no leader
          expr: max(wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"}) ==
            0
          for: 2m
          labels:
            severity: critical
        - alert: WardmeshNoMargin
          annotations:
            description: '{{ $value }} of 3 nodes run. That is just the majority without which
              nothing is agreed on.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshnomargin
            summary: Wardmesh stops if one more node fails
          expr: count(wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"})
            == 2 < 3
          for: 15m
          labels:
            severity: critical
        - alert: WardmeshNodeMissing
          annotations:
            description: '{{ $value }} of 3 nodes answer.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshnodemissing
            summary: A Wardmesh node is missing
          expr: count(wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"})
            < 3
          for: 15m
          labels:
            severity: warning
        - alert: WardmeshNodeCutOff
          annotations:
            description: The others do. Its answers are old, and it is no help if one of them
              fails.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshnodecutoff
            summary: '{{ $labels.pod }} does not hear the leader'
          expr: wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"} == 0 and
            on() max(wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"})
            == 1
          for: 5m
          labels:
            severity: warning
        - alert: WardmeshNodeBehind
          annotations:
            description: It lacks {{ $value }} entries that were agreed on five minutes ago.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshnodebehind
            summary: '{{ $labels.pod }} is more than five minutes behind'
          expr: scalar(max(wardmesh_raft_commit_index{namespace="wardmesh",job="wardmesh-nodes"}
            offset 5m)) - wardmesh_raft_applied_index{namespace="wardmesh",job="wardmesh-nodes"}
            > 0
          for: 10m
          labels:
            severity: warning
        - alert: WardmeshLeaderChanges
          annotations:
            description: '{{ $value | humanize }} terms within an hour. Each change holds
              up what sensors send.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshleaderchanges
            summary: The leader of the Wardmesh nodes changes over and over
          expr: delta(max(wardmesh_raft_term{namespace="wardmesh",job="wardmesh-nodes"})[1h:1m])
            > 10
          labels:
            severity: warning
        - alert: WardmeshStateDiverged
          annotations:
            description: State digests differ at the same log index, so answers depend on
              the node that serves them.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshstatediverged
            summary: Wardmesh replicas hold different state
          expr: max(wardmesh_state_digest_mismatches{namespace="wardmesh",job="wardmesh-nodes"})
            > 0
          for: 2m
          labels:
            severity: critical
        - alert: WardmeshStateFull
          annotations:
            description: '{{ $value | humanize }} were refused within an hour.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshstatefull
            summary: Wardmesh has no room for new devices or findings
          expr: delta(max(wardmesh_state_refused{namespace="wardmesh",job="wardmesh-nodes"})[1h:1m])
            > 0
          labels:
            severity: warning
    - name: wardmesh.volumes
      rules:
        - alert: WardmeshVolumeFull
          annotations:
            description: '{{ $value | humanize1024 }}B are free. The node takes nothing new;
              once a majority is full, none does.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshvolumefull
            summary: The volume of {{ $labels.pod }} is full
          expr: wardmesh_disk_free_bytes{namespace="wardmesh",job="wardmesh-nodes"} < 536870912
          for: 1m
          labels:
            severity: critical
        - alert: WardmeshVolumeFills
          annotations:
            description: '{{ $value | humanizePercentage }} of it are free.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshvolumefills
            summary: The volume of {{ $labels.pod }} fills up
          expr: wardmesh_disk_free_bytes{namespace="wardmesh",job="wardmesh-nodes"} / wardmesh_disk_total_bytes{namespace="wardmesh",job="wardmesh-nodes"}
            < 0.15
          for: 30m
          labels:
            severity: warning
        - alert: WardmeshBackupFails
          annotations:
            description: The last backup that succeeded is {{ $value | humanizeDuration }}
              old.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshbackupfails
            summary: Wardmesh is not backed up
          expr: time() - max(kube_cronjob_status_last_successful_time{namespace="wardmesh",cronjob=~"wardmesh-backup-.+"}
            or kube_cronjob_created{namespace="wardmesh",cronjob=~"wardmesh-backup-.+"}) >
            2 * 86400
          for: 1h
          labels:
            severity: warning
    - name: wardmesh.findings
      rules:
        - alert: WardmeshAttack
          annotations:
            description: '{{ $value }} high or critical findings are unacknowledged.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshattack
            summary: 'Wardmesh detected an attack: {{ $labels.rule }}'
          expr: max by (rule) (wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",severity=~"high|critical",
            rule!~"sensor-(silent|blind|forked)|site-blind|.*-full|capacity-low|certificate-ends|clock-suspect|(sink|backup)-failing|history-.*"}
            and on (pod) wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"}
            == 1) > 0
          labels:
            severity: critical
        - alert: WardmeshDeliveryFails
          annotations:
            description: Run 'wardmesh sinks list' for the error and the backlog.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshdeliveryfails
            summary: 'Wardmesh cannot deliver notifications: {{ $labels.rule }}'
          expr: max by (rule) (wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",rule=~"sink-failing|audit-undelivered"}
            and on (pod) wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"}
            == 1) > 0
          for: 5m
          labels:
            severity: warning
        - alert: WardmeshHistoryLags
          annotations:
            description: Events are lost if they leave the archive first.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshhistorylags
            summary: Wardmesh is behind in shipping events to ClickHouse
          expr: min(wardmesh_history_lag_seconds{namespace="wardmesh",job="wardmesh-nodes"})
            > 600 or min(wardmesh_history_unshipped_ratio{namespace="wardmesh",job="wardmesh-nodes"})
            > 0.5
          for: 1m
          labels:
            severity: warning
        - alert: WardmeshUnwatched
          annotations:
            description: '{{ $value }} such findings that nobody has taken on.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshunwatched
            summary: 'What happens at a site is not seen: {{ $labels.rule }}'
          expr: max by (rule) (wardmesh_findings_unacknowledged{namespace="wardmesh",job="wardmesh-nodes",rule=~"sensor-silent|sensor-blind|site-blind"}
            and on (pod) wardmesh_raft_has_leader{namespace="wardmesh",job="wardmesh-nodes"}
            == 1) > 0
          for: 15m
          labels:
            severity: warning
    - name: wardmesh.ingest
      rules:
        - alert: WardmeshSensorsGone
          annotations:
            description: '{{ $value }} are connected, at least three in ten fewer than within
              the last day.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshsensorsgone
            summary: Many sensors are gone
          expr: (sum(wardmesh_sensor_sessions{namespace="wardmesh",job="wardmesh-nodes"})
            or vector(0)) < 0.7 * max_over_time(sum(wardmesh_sensor_sessions{namespace="wardmesh",job="wardmesh-nodes"})[1d:5m])
          for: 15m
          labels:
            severity: critical
        - alert: WardmeshHandshakesFail
          annotations:
            description: '{{ $value | humanize }} handshakes with sensors failed within 15
              minutes.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshhandshakesfail
            summary: Somebody's certificate is refused over and over
          expr: sum(increase(wardmesh_ingest_handshakes_total{namespace="wardmesh",job="wardmesh-nodes",result="Failed"}[15m]))
            > 20
          for: 15m
          labels:
            severity: warning
        - alert: WardmeshBatchesRejected
          annotations:
            description: '{{ $value | humanize }} batches or sessions within an hour.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshbatchesrejected
            summary: 'What sensors send is refused: {{ $labels.reason }}'
          expr: sum by (reason) (increase(wardmesh_ingest_rejected_total{namespace="wardmesh",job="wardmesh-nodes",reason!~"not-ready|epoch-closed|quarantined"}[1h]))
            > 10
          for: 15m
          labels:
            severity: warning
        - alert: WardmeshIngestHeldUp
          annotations:
            description: '{{ $value | humanizePercentage }} of their batches are put off.
              Sensors keep them and send them again.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshingestheldup
            summary: Sensors are asked to wait
          expr: sum(rate(wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes",result="Unavailable"}[5m]))
            / sum(rate(wardmesh_ingest_batches_total{namespace="wardmesh",job="wardmesh-nodes"}[5m]))
            > 0.1
          for: 10m
          labels:
            severity: warning
        - alert: WardmeshPacketsDropped
          annotations:
            description: '{{ $value | humanize }} were dropped within 15 minutes, and had
              to be sent again.'
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshpacketsdropped
            summary: '{{ $labels.pod }} has no room for packets'
          expr: delta(wardmesh_udp_receive_buffer_errors{namespace="wardmesh",job="wardmesh-nodes"}[15m])
            > 1000
          for: 15m
          labels:
            severity: warning
    - name: wardmesh.api
      rules:
        - alert: WardmeshApiCertificateExpires
          annotations:
            description: In {{ $value | humanizeDuration }}. Nobody renews it by itself, unless
              cert-manager does.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshapicertificateexpires
            summary: The HTTP API's certificate expires
          expr: min(wardmesh_certificate_expiry_timestamp_seconds{namespace="wardmesh",job="wardmesh-nodes",purpose="api"})
            - time() < 14 * 86400
          for: 15m
          labels:
            severity: warning
        - alert: WardmeshCertificateExpires
          annotations:
            description: In {{ $value | humanizeDuration }}. It should have been renewed long
              ago.
            runbook_url: https://example.org/wardmesh/docs/alerts.md#wardmeshcertificateexpires
            summary: The {{ $labels.purpose }} certificate of {{ $labels.pod }} expires
          expr: min by (pod, purpose) (wardmesh_certificate_expiry_timestamp_seconds{namespace="wardmesh",job="wardmesh-nodes",purpose!="api"})
            - time() < 5 * 86400
          for: 15m
          labels:
            severity: critical

# networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 4434, protocol: UDP}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator
    - ports: [{port: 4433, protocol: UDP}]
      from:
        - ipBlock:
            cidr: 10.0.0.0/8
    - ports: [{port: 8443, protocol: TCP}]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ingress
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: client
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator
    - ports: [{port: 9464, protocol: TCP}]
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 4434, protocol: UDP}, {port: 8443, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator
    - ports: [{"port":8443,"protocol":"TCP"},{"port":443,"protocol":"TCP"}]
      to:
        - ipBlock:
            cidr: 10.30.0.0/24
    - ports:
      - port: 6514
        protocol: TCP
      to:
      - ipBlock:
          cidr: 10.20.0.5/32
---
# For namespaces in which nothing may go out that is not named: the Jobs ask the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wardmesh-client
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: client
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 8443, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator

# prune.yaml
# Members leave before their pods do; where the cluster refuses that, the upgrade ends here. Only where there is
# something to remove: an upgrade that mends a cluster must not depend on the cluster.
apiVersion: batch/v1
kind: Job
metadata:
  name: wardmesh-prune
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: client
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      serviceAccountName: wardmesh
      imagePullSecrets:
        - name: registry
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: wardmesh
      restartPolicy: OnFailure
      containers:
        - name: prune
          image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - cluster
            - prune
            - --keep
            - "3"
            - --yes
            - --timeout
            - "120"
            - --secrets
            - /run/secrets/wardmesh
            - --if-resolves
            - wardmesh-3.wardmesh-nodes.wardmesh.svc.cluster.local
            - --if-resolves
            - wardmesh-4.wardmesh-nodes.wardmesh.svc.cluster.local
          env:
            - name: WARDMESH_SERVER
              value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: credentials, mountPath: /run/secrets/wardmesh, readOnly: true}
      volumes:
        - name: credentials
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: wardmesh-api-tls
                  items: [{key: ca.crt, path: ca.crt}]
                  optional: true
              - secret:
                  name: wardmesh-admin
                  items: [{key: token, path: token}]
                  optional: true

# services.yaml
# The nodes' names among each other, and for the Job that founds the cluster: also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-nodes
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - {name: raft, port: 4434, targetPort: raft, protocol: UDP}
    - {name: ingest, port: 4433, targetPort: ingest, protocol: UDP}
    - {name: api, port: 8443, targetPort: api, protocol: TCP}
    - {name: metrics, port: 9464, targetPort: metrics, protocol: TCP}
---
# Apart from the API's: few load balancers take UDP and TCP together.
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-ingest
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - name: ingest
      port: 4433
      targetPort: ingest
      protocol: UDP
---
apiVersion: v1
kind: Service
metadata:
  name: wardmesh-api
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - {name: api, port: 8443, targetPort: api, protocol: TCP}

# statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wardmesh
  labels:
    app.kubernetes.io/name: aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  replicas: 3
  serviceName: wardmesh-nodes
  # One after the other, the second would wait for the first, which is ready once it has the second's vote.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: node
        example.org/tier: core
      annotations:
        checksum/config: 8305beef609b84b1ec7e0e67bfac4caf9d53086c2ad810810e20521ffd48d1b2
        example.org/team: clinical-engineering
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      serviceAccountName: wardmesh
      imagePullSecrets:
        - name: registry
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/arch: amd64
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: wardmesh
      priorityClassName: system-cluster-critical
      # It hands leadership over, lets sensors go to the others, and finishes what it has taken.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: aggregator
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/component: node
                  app.kubernetes.io/instance: wardmesh
                  app.kubernetes.io/name: aggregator
              topologyKey: kubernetes.io/hostname
      containers:
        - name: aggregator
          image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
          imagePullPolicy: IfNotPresent
          args: [run, --config, /etc/wardmesh-aggregator/aggregator.toml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WARDMESH__NODE__NAME
              value: $(POD_NAME)
            - name: WARDMESH__INGEST__ADVERTISE
              value: "$(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:4433"
            - name: WARDMESH__RAFT__ADVERTISE
              value: $(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:4434
            - name: WARDMESH__HTTP__ADVERTISE
              value: $(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:8443
            # For `kubectl exec … -- /wardmesh …`.
            - name: WARDMESH_SERVER
              value: https://$(POD_NAME).wardmesh-nodes.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/api-tls/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/admin/token
            - {name: SSL_CERT_FILE, value: /etc/wardmesh-sinks/ca.crt}
            - name: WARDMESH__LOG__FILTER
              value: debug
          ports:
            - {name: ingest, containerPort: 4433, protocol: UDP}
            - {name: raft, containerPort: 4434, protocol: UDP}
            - {name: api, containerPort: 8443, protocol: TCP}
            - {name: metrics, containerPort: 9464, protocol: TCP}
          startupProbe:
            httpGet: {path: /startupz, port: metrics}
            periodSeconds: 5
            failureThreshold: 120
          # Whether the process answers, and nothing else: to start a node over mends no quorum.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          # Folders, never single files: only those follow a renewed Secret.
          volumeMounts:
            - {name: data, mountPath: /var/lib/wardmesh-aggregator}
            - {name: config, mountPath: /etc/wardmesh-aggregator, readOnly: true}
            - {name: ingest-ca, mountPath: /run/secrets/wardmesh/ingest-ca, readOnly: true}
            - {name: raft-ca, mountPath: /run/secrets/wardmesh/raft-ca, readOnly: true}
            - {name: api-tls, mountPath: /run/secrets/wardmesh/api-tls, readOnly: true}
            - {name: admin, mountPath: /run/secrets/wardmesh/admin, readOnly: true}
            - {name: accounts, mountPath: /run/secrets/wardmesh/accounts, readOnly: true}
            - {name: oidc-secret, mountPath: /run/secrets/wardmesh/oidc, readOnly: true}
            - {name: oidc-cas, mountPath: /etc/wardmesh-oidc, readOnly: true}
            - {name: sink-secrets, mountPath: /run/secrets/wardmesh/sinks, readOnly: true}
            - {name: sink-cas, mountPath: /etc/wardmesh-sinks, readOnly: true}
            - {name: clickhouse, mountPath: /run/secrets/wardmesh/clickhouse, readOnly: true}
            - {name: clickhouse-ca, mountPath: /etc/wardmesh-clickhouse, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - mountPath: /more
              name: more
      volumes:
        - name: config
          configMap: {name: wardmesh}
        - name: ingest-ca
          secret: {secretName: wardmesh-ingest-ca, defaultMode: 0440}
        - name: raft-ca
          secret: {secretName: wardmesh-raft-ca, defaultMode: 0440}
        - name: api-tls
          secret: {secretName: wardmesh-api-tls, defaultMode: 0440}
        - name: admin
          secret: {secretName: wardmesh-admin, defaultMode: 0440}
        - name: accounts
          secret: {secretName: "wardmesh-accounts", defaultMode: 0440}
        - name: oidc-secret
          secret: {secretName: "wardmesh-oidc", defaultMode: 0440}
        - name: oidc-cas
          configMap: {name: "wardmesh-more"}
        # Optional, so that a missing Secret stops notifications and not ingest.
        - name: sink-secrets
          secret: {secretName: "wardmesh-sinks", defaultMode: 0440, optional: true}
        - name: sink-cas
          configMap: {name: "wardmesh-more"}
        - name: clickhouse
          secret: {secretName: "wardmesh-clickhouse", defaultMode: 0440}
        - name: clickhouse-ca
          configMap: {name: "wardmesh-more"}
        - name: tmp
          emptyDir: {}
        - emptyDir: {}
          name: more
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # No label that changes with the chart: Kubernetes refuses any change here.
        labels:
          app.kubernetes.io/name: aggregator
          app.kubernetes.io/instance: wardmesh
          app.kubernetes.io/component: node
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: 200Gi

# tests/status.yaml
# `helm test`: there is a leader, and it hears every member.
apiVersion: v1
kind: Pod
metadata:
  name: wardmesh-test
  labels:
    app.kubernetes.io/component: client
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/name: aggregator
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  automountServiceAccountToken: false
  containers:
  - args:
    - status
    - --wait
    - --timeout
    - "300"
    command:
    - /wardmesh
    env:
    - name: WARDMESH_SERVER
      value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
    - name: WARDMESH_CA
      value: /run/secrets/wardmesh/ca.crt
    - name: WARDMESH_TOKEN_FILE
      value: /run/secrets/wardmesh/token
    image: registry.example.org/wardmesh/aggregator@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    imagePullPolicy: IfNotPresent
    name: status
    resources:
      limits:
        memory: 128Mi
      requests:
        cpu: 10m
        memory: 32Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      readOnlyRootFilesystem: true
    volumeMounts:
    - mountPath: /run/secrets/wardmesh
      name: credentials
      readOnly: true
  enableServiceLinks: false
  imagePullSecrets:
  - name: registry
  nodeSelector:
    kubernetes.io/arch: amd64
  restartPolicy: Never
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  serviceAccountName: wardmesh
  tolerations:
  - effect: NoSchedule
    key: dedicated
    operator: Equal
    value: wardmesh
  volumes:
  - name: credentials
    projected:
      defaultMode: 288
      sources:
      - secret:
          items:
          - key: ca.crt
            path: ca.crt
          name: wardmesh-api-tls
      - secret:
          items:
          - key: token
            path: token
          name: wardmesh-admin
