# backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: wardmesh-backup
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
  name: wardmesh-backup-first-047e61d1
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
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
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
                  name: wardmesh-admin
                  items: [{key: token, path: token}]
        - name: backup
          persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-friday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 5"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/friday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-monday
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/monday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-monthly
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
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
            app.kubernetes.io/name: wardmesh-aggregator
            app.kubernetes.io/instance: wardmesh
            app.kubernetes.io/component: client
        spec:
          automountServiceAccountToken: false
          # Variables for each Service of the namespace could be taken for settings.
          enableServiceLinks: false
          securityContext:
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/monthly.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-saturday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 6"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/saturday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-sunday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 0"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/sunday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-thursday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 4"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/thursday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-tuesday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 2"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/tuesday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wardmesh-backup-wednesday
  labels:
    app.kubernetes.io/name: wardmesh-aggregator
    app.kubernetes.io/instance: wardmesh
    app.kubernetes.io/component: node
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: wardmesh
    helm.sh/chart: wardmesh-aggregator-0.7.0
spec:
  schedule: "17 2 * * 3"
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
            fsGroupChangePolicy: OnRootMismatch
            runAsNonRoot: true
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
                - /backup/wednesday.snapshot
                - --rollups
              env:
                - name: WARDMESH_SERVER
                  value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
                - name: WARDMESH_CA
                  value: /run/secrets/wardmesh/ca.crt
                - name: WARDMESH_TOKEN_FILE
                  value: /run/secrets/wardmesh/token
                - name: WARDMESH_BACKUP_MAX_AGE
                  value: 26h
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
                      name: wardmesh-admin
                      items: [{key: token, path: token}]
            - name: backup
              persistentVolumeClaim: {claimName: wardmesh-backup}

# bootstrap.yaml
# No hook: `helm install --wait` would wait for ready nodes before it, and they are ready once it has run. A Job cannot
# be changed, so that another one has another name.
apiVersion: batch/v1
kind: Job
metadata:
  name: wardmesh-bootstrap-111fde1e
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
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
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
          image: wardmesh-aggregator:0.7.0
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

# statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wardmesh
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
        checksum/config: 09f8d405e122d615b0578609a367140680caf89f8e100e0cebb9c06863a0c016
    spec:
      automountServiceAccountToken: false
      # Variables for each Service of the namespace could be taken for settings.
      enableServiceLinks: false
      securityContext:
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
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
          configMap: {name: wardmesh}
        - name: ingest-ca
          secret: {secretName: wardmesh-ingest-ca, defaultMode: 0440}
        - name: raft-ca
          secret: {secretName: wardmesh-raft-ca, defaultMode: 0440}
        - name: api-tls
          secret: {secretName: wardmesh-api-tls, defaultMode: 0440}
        - name: admin
          secret: {secretName: wardmesh-admin, defaultMode: 0440}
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
  name: wardmesh-test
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
      value: https://wardmesh-api.wardmesh.svc.cluster.local:8443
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
    fsGroupChangePolicy: OnRootMismatch
    runAsNonRoot: true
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
          name: wardmesh-api-tls
      - secret:
          items:
          - key: token
            path: token
          name: wardmesh-admin
