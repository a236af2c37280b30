apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "wardmesh-aggregator.fullname" . }}
  labels: {{- include "wardmesh-aggregator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ include "wardmesh-aggregator.nodes" . }}
  # One after the other, the second would wait for the first, which is ready once it has the second's vote.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: {{ .Values.partition }}
  persistentVolumeClaimRetentionPolicy:
    whenScaled: {{ .Values.persistence.whenScaled }}
    whenDeleted: {{ .Values.persistence.whenDeleted }}
  selector:
    matchLabels: {{- include "wardmesh-aggregator.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "wardmesh-aggregator.selectorLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/config: {{ include "wardmesh-aggregator.configFile" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "wardmesh-aggregator.pod" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      # It hands leadership over, lets sensors go to the others, and finishes what it has taken.
      terminationGracePeriodSeconds: 60
      {{- include "wardmesh-aggregator.placement" . | nindent 6 }}
      containers:
        - name: aggregator
          image: {{ include "wardmesh-aggregator.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [run, --config, /etc/wardmesh-aggregator/aggregator.toml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- $name := printf "$(POD_NAME).%s" (include "wardmesh-aggregator.domain" .) }}
            - name: WARDMESH__NODE__NAME
              value: $(POD_NAME)
            - name: WARDMESH__INGEST__ADVERTISE
              {{- if .Values.ingest.perPod.enabled }}
              value: $(POD_NAME).{{ .Values.ingest.perPod.domain }}:4433
              {{- else }}
              value: {{ .Values.ingest.advertise | default (printf "%s:4433" $name) | quote }}
              {{- end }}
            - name: WARDMESH__RAFT__ADVERTISE
              value: {{ $name }}:4434
            - name: WARDMESH__HTTP__ADVERTISE
              value: {{ $name }}:8443
            # For `kubectl exec … -- /wardmesh …`.
            - name: WARDMESH_SERVER
              value: https://{{ $name }}:8443
            - name: WARDMESH_CA
              value: /run/secrets/wardmesh/api-tls/ca.crt
            - name: WARDMESH_TOKEN_FILE
              value: /run/secrets/wardmesh/admin/token
            {{- if (.Values.sinks).caConfigMap }}
            - {name: SSL_CERT_FILE, value: /etc/wardmesh-sinks/ca.crt}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: ingest, containerPort: 4433, protocol: UDP}
            - {name: raft, containerPort: 4434, protocol: UDP}
            - {name: api, containerPort: 8443, protocol: TCP}
            - {name: metrics, containerPort: 9464, protocol: TCP}
          startupProbe:
            httpGet: {path: /startupz, port: metrics}
            periodSeconds: 5
            failureThreshold: {{ div (add .Values.startupSeconds 4) 5 }}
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
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          # Folders, never single files: only those follow a renewed Secret.
          volumeMounts:
            - {name: data, mountPath: /var/lib/wardmesh-aggregator}
            - {name: config, mountPath: /etc/wardmesh-aggregator, readOnly: true}
            - {name: ingest-ca, mountPath: /run/secrets/wardmesh/ingest-ca, readOnly: true}
            - {name: raft-ca, mountPath: /run/secrets/wardmesh/raft-ca, readOnly: true}
            - {name: api-tls, mountPath: /run/secrets/wardmesh/api-tls, readOnly: true}
            - {name: admin, mountPath: /run/secrets/wardmesh/admin, readOnly: true}
            {{- if (.Values.signIn).accountKeySecret }}
            - {name: accounts, mountPath: /run/secrets/wardmesh/accounts, readOnly: true}
            {{- end }}
            {{- if ((.Values.signIn).oidc).existingSecret }}
            - {name: oidc-secret, mountPath: /run/secrets/wardmesh/oidc, readOnly: true}
            {{- end }}
            {{- if ((.Values.signIn).oidc).caConfigMap }}
            - {name: oidc-cas, mountPath: /etc/wardmesh-oidc, readOnly: true}
            {{- end }}
            {{- if (.Values.sinks).existingSecret }}
            - {name: sink-secrets, mountPath: /run/secrets/wardmesh/sinks, readOnly: true}
            {{- end }}
            {{- if (.Values.sinks).caConfigMap }}
            - {name: sink-cas, mountPath: /etc/wardmesh-sinks, readOnly: true}
            {{- end }}
            {{- if ((.Values.history).clickhouse).existingSecret }}
            - {name: clickhouse, mountPath: /run/secrets/wardmesh/clickhouse, readOnly: true}
            {{- end }}
            {{- if ((.Values.history).clickhouse).caConfigMap }}
            - {name: clickhouse-ca, mountPath: /etc/wardmesh-clickhouse, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ include "wardmesh-aggregator.fullname" . }}}
        - name: ingest-ca
          secret: {secretName: {{ include "wardmesh-aggregator.ingestAuthority" . }}, defaultMode: 0440}
        - name: raft-ca
          secret: {secretName: {{ include "wardmesh-aggregator.raftAuthority" . }}, defaultMode: 0440}
        - name: api-tls
          secret: {secretName: {{ include "wardmesh-aggregator.apiSecret" . }}, defaultMode: 0440}
        - name: admin
          secret: {secretName: {{ include "wardmesh-aggregator.adminSecret" . }}, defaultMode: 0440}
        {{- with (.Values.signIn).accountKeySecret }}
        - name: accounts
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with ((.Values.signIn).oidc).existingSecret }}
        - name: oidc-secret
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with ((.Values.signIn).oidc).caConfigMap }}
        - name: oidc-cas
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- with (.Values.sinks).existingSecret }}
        # Optional, so that a missing Secret stops notifications and not ingest.
        - name: sink-secrets
          secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}
        {{- end }}
        {{- with (.Values.sinks).caConfigMap }}
        - name: sink-cas
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- with ((.Values.history).clickhouse).existingSecret }}
        - name: clickhouse
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with ((.Values.history).clickhouse).caConfigMap }}
        - name: clickhouse-ca
          configMap: {name: {{ quote . }}}
        {{- end }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # No label that changes with the chart: Kubernetes refuses any change here.
        labels: {{- include "wardmesh-aggregator.selectorLabels" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
