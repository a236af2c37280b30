# availability.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: inventory
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
      app.kubernetes.io/name: wardmesh-aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node

# backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: inventory-backup
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
  resources:
    requests:
      storage: 20Gi
---
# A WaitForFirstConsumer claim stays pending until a pod uses it, and `helm install --wait` waits for the claim.
apiVersion: batch/v1
kind: Job
metadata:
  name: inventory-backup-first-9dc36bc6
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
        app.kubernetes.io/name: wardmesh-aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: client
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: OnFailure
      containers:
        - name: save
          image: wardmesh-aggregator:0.7.0
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - snapshot
            - save
            - /backup/installed.snapshot.age
            - --recipient
            - age1u3ggn2aunx04x7j85znyyvn40p0035ys6lwkkl05taul82e4ggmq6kjhaj
            - --rollups
          env:
            - name: WARDMESH_SERVER
              value: https://inventory-api.wardmesh.svc.cluster.local:8443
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
                  name: north-api
                  items: [{key: ca.crt, path: ca.crt}]
              - secret:
                  name: north-admin
                  items: [{key: token, path: token}]
        - name: backup
          persistentVolumeClaim: {claimName: inventory-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: inventory-backup-monday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
            app.kubernetes.io/name: wardmesh-aggregator
            app.kubernetes.io/instance: wardmesh
            app.kubernetes.io/component: client
        spec:
          automountServiceAccountToken: false
          # Variables for each Service of the namespace could be taken for settings.
          enableServiceLinks: false
          securityContext:
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile:
              type: RuntimeDefault
          restartPolicy: OnFailure
          containers:
            - name: save
              image: wardmesh-aggregator:0.7.0
              imagePullPolicy: IfNotPresent
              command: [/wardmesh]
              args:
                - snapshot
                - save
                - /backup/monday.snapshot.age
                - --recipient
                - age1u3ggn2aunx04x7j85znyyvn40p0035ys6lwkkl05taul82e4ggmq6kjhaj
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://inventory-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 8d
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
                      name: north-api
                      items: [{key: ca.crt, path: ca.crt}]
                  - secret:
                      name: north-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: inventory-backup}

# bootstrap.yaml
# No hook: `helm install --wait` would wait for ready nodes before it, and they are ready once it has run. A Job cannot
# be changed, so that another one has another name.
apiVersion: batch/v1
kind: Job
metadata:
  name: inventory-bootstrap-2059bb03
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
        app.kubernetes.io/name: wardmesh-aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: client
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      restartPolicy: OnFailure
      initContainers:
        - name: found
          image: wardmesh-aggregator:0.7.0
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - cluster
            - init
            - --expect
            - "3"
            - --seeds
            - inventory-0.inventory-nodes.wardmesh.svc.cluster.local:4434,inventory-1.inventory-nodes.wardmesh.svc.cluster.local:4434,inventory-2.inventory-nodes.wardmesh.svc.cluster.local:4434
            - --if-needed
            - --timeout
            - "300"
          env:
            - name: WARDMESH_SERVER
              value: https://inventory-0.inventory-nodes.wardmesh.svc.cluster.local:8443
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
          image: wardmesh-aggregator:0.7.0
          imagePullPolicy: IfNotPresent
          command: [/wardmesh]
          args:
            - cluster
            - add
            - --timeout
            - "300"
            - inventory-0.inventory-nodes.wardmesh.svc.cluster.local:4434
            - inventory-1.inventory-nodes.wardmesh.svc.cluster.local:4434
            - inventory-2.inventory-nodes.wardmesh.svc.cluster.local:4434
          env:
            - name: WARDMESH_SERVER
              value: https://inventory-api.wardmesh.svc.cluster.local:8443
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
                  name: north-api
                  items: [{key: ca.crt, path: ca.crt}]
              - secret:
                  name: north-admin
                  items: [{key: token, path: token}]

# configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: inventory
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
data:
  aggregator.toml: |
    [disk]
    low_bytes = 1073741824
    
    [http]
    admin_token = "/run/secrets/wardmesh/admin/token"
    listen = "0.0.0.0:8443"
    tls = { certificate = "/run/secrets/wardmesh/api-tls/tls.crt", key = "/run/secrets/wardmesh/api-tls/tls.key" }
    
    [ingest]
    authority = { certificate = "/run/secrets/wardmesh/ingest-ca/tls.crt", key = "/run/secrets/wardmesh/ingest-ca/tls.key", trusted = "/etc/wardmesh-aggregator/ingest-trusted.pem" }
    listen = "0.0.0.0:4433"
    
    [log]
    filter = "info,wardmesh=debug"
    format = "json"
    
    [metrics]
    listen = "0.0.0.0:9464"
    
    [node]
    cluster = "north"
    data = "/var/lib/wardmesh-aggregator"
    
    [raft]
    authority = { certificate = "/run/secrets/wardmesh/raft-ca/tls.crt", key = "/run/secrets/wardmesh/raft-ca/tls.key" }
    listen = "0.0.0.0:4434"
    
    [retention]
    archive_bytes = 64424509400
    snapshot_entries = 50000
  ingest-trusted.pem: |
    -----BEGIN CERTIFICATE-----
    MIIBfjCCASWgAwIBAgIUOld==
    -----END CERTIFICATE-----

# networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inventory
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-aggregator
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
              app.kubernetes.io/name: wardmesh-aggregator
    - ports: [{port: 4433, protocol: UDP}]
    - ports: [{port: 8443, protocol: TCP}]
    - ports: [{port: 9464, protocol: TCP}]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 4434, protocol: UDP}, {port: 8443, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: node
              app.kubernetes.io/instance: wardmesh
              app.kubernetes.io/name: wardmesh-aggregator
---
# For namespaces in which nothing may go out that is not named: the Jobs ask the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inventory-client
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: wardmesh-aggregator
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
              app.kubernetes.io/name: wardmesh-aggregator

# services.yaml
# The nodes' names among each other, and for the Job that founds the cluster: also before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: inventory-nodes
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
    app.kubernetes.io/name: wardmesh-aggregator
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
  name: inventory-ingest
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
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
  name: inventory-api
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
  ports:
    - {name: api, port: 8443, targetPort: api, protocol: TCP}

# statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: inventory
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  replicas: 3
  serviceName: inventory-nodes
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
      app.kubernetes.io/name: wardmesh-aggregator
      app.kubernetes.io/instance: wardmesh
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wardmesh-aggregator
        app.kubernetes.io/instance: wardmesh
        app.kubernetes.io/component: node
      annotations:
        checksum/config: 607ff1a2125194f4af366f18f9e5f9fab87b6687105d46a35bac1761ab71f952
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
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
              app.kubernetes.io/name: wardmesh-aggregator
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app.kubernetes.io/component: node
                  app.kubernetes.io/instance: wardmesh
                  app.kubernetes.io/name: wardmesh-aggregator
              topologyKey: kubernetes.io/hostname
      containers:
        - name: aggregator
          image: wardmesh-aggregator:0.7.0
          imagePullPolicy: IfNotPresent
          args: [run, --config, /etc/wardmesh-aggregator/aggregator.toml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: WARDMESH__NODE__NAME
              value: $(POD_NAME)
            - name: WARDMESH__INGEST__ADVERTISE
              value: "$(POD_NAME).inventory-nodes.wardmesh.svc.cluster.local:4433"
            - name: WARDMESH__RAFT__ADVERTISE
              value: $(POD_NAME).inventory-nodes.wardmesh.svc.cluster.local:4434
            - name: WARDMESH__HTTP__ADVERTISE
              value: $(POD_NAME).inventory-nodes.wardmesh.svc.cluster.local:8443
            # For `kubectl exec … -- /wardmesh …`.
            - name: WARDMESH_SERVER
              value: https://$(POD_NAME).inventory-nodes.wardmesh.svc.cluster.local:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/api-tls/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/admin/token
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
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: inventory}
        - name: ingest-ca
          secret: {secretName: north-sensors, defaultMode: 0440}
        - name: raft-ca
          secret: {secretName: north-nodes, defaultMode: 0440}
        - name: api-tls
          secret: {secretName: north-api, defaultMode: 0440}
        - name: admin
          secret: {secretName: north-admin, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # No label that changes with the chart: Kubernetes refuses any change here.
        labels:
          app.kubernetes.io/name: wardmesh-aggregator
          app.kubernetes.io/instance: wardmesh
          app.kubernetes.io/component: node
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 100Gi

# tests/status.yaml
# `helm test`: there is a leader, and it hears every member.
apiVersion: v1
kind: Pod
metadata:
  name: inventory-test
  labels:
    app.kubernetes.io/component: client
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/name: wardmesh-aggregator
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
      value: https://inventory-api.wardmesh.svc.cluster.local:8443
    - name: WARDMESH_CA
      value: /run/secrets/wardmesh/ca.crt
    - name: WARDMESH_TOKEN_FILE
      value: /run/secrets/wardmesh/token
    image: wardmesh-aggregator:0.7.0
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
  restartPolicy: Never
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  volumes:
  - name: credentials
    projected:
      defaultMode: 288
      sources:
      - secret:
          items:
          - key: ca.crt
            path: ca.crt
          name: north-api
      - secret:
          items:
          - key: token
            path: token
          name: north-admin
